package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Browser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.jspecify.annotations.NullMarked;

/** The console in a browser, as an operator reads and uses it. Texts and selectors hold no backticks. */
@NullMarked
public record ConsolePage(Browser browser) {
    /** The selector of the open dialog. */
    public static final String DIALOG = "dialog[open]";

    private static final Path PICTURES = Path.of("target", "console");

    /** Writes a file with the token of one user. */
    public static Path tokenFile(Path directory, String user, String token) throws IOException {
        Path file = Files.writeString(directory.resolve(user + ".token"), user + " " + token + "\n");
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }

    public void open(AdminNode node) {
        open("http://127.0.0.1:" + node.admin().address().getPort() + "/");
    }

    public void open(String url) {
        browser.look(1440, 900, "light");
        browser.open(url);
    }

    /** The text of the first element that matches, or the empty text. */
    public String text(String selector) {
        return browser.run("return " + textOf(selector)).asString();
    }

    private static String textOf(String selector) {
        return "(document.querySelector(`" + selector + "`)?.textContent.replaceAll('\\u202f', ' ') ?? '')";
    }

    public void awaitText(String selector, String text) {
        browser.await(textOf(selector) + ".includes(`" + text + "`)");
    }

    public void awaitMatch(String selector, String regex) {
        browser.await("new RegExp(String.raw`" + regex + "`, 's').test(" + textOf(selector) + ")");
    }

    /** Waits until no element that matches is visible. */
    public void awaitNone(String selector) {
        browser.await("![...document.querySelectorAll(`" + selector + "`)].some(each => each.checkVisibility())");
    }

    /** Focuses and clicks the first visible, enabled element whose text or accessible name starts with the label. */
    public void click(String selector, String label) {
        browser.await("""
                [...document.querySelectorAll(`%s`)].some(each => {
                  const fits = each.checkVisibility() && !each.disabled
                    && [each.textContent, each.ariaLabel].some(name => name?.startsWith(`%s`));
                  if (fits) {
                    each.focus();
                    each.click();
                  }
                  return fits;
                })""".formatted(selector, label));
    }

    /** Replaces the content of a field. */
    public void type(String selector, String text) {
        browser.run("const field = document.querySelector(`" + selector + "`); field.focus(); field.select()");
        browser.press(text.replace("\n", Browser.ENTER));
    }

    /** Presses a button, and confirms its dialog with a reason. */
    public void change(String button, String reason) {
        click("main button", button);
        type(DIALOG + " [id$=reason]", reason + "\n");
    }

    public void enterToken(String token) {
        browser.await("document.activeElement.id === 'token'");
        browser.press(token + Browser.ENTER);
        awaitText("#link", "live");
    }

    /** As {@link #inspectLayout}, and checks that the page is accessible. */
    public void inspect(String name, String selector) throws IOException {
        inspectLayout(name, selector);
        assertThat(ConsoleIT.barriers(browser)).as(name).isEmpty();
    }

    /** Checks the page on a phone, and keeps a narrow and a wide picture with this element in view. */
    void inspectLayout(String name, String selector) throws IOException {
        String scroll = "document.querySelector(`" + selector + "`).scrollIntoView({block: 'center'})";
        browser.look(360, 800, "dark");
        browser.await("[document.documentElement, ...document.querySelectorAll('dialog[open]')]"
                + ".every(box => box.scrollWidth <= box.clientWidth)");
        browser.run(scroll);
        browser.photograph(PICTURES.resolve(name + "-narrow.png"));
        assertThat(browser.run("""
                        return [...document.querySelectorAll('button, select, summary')].filter(each => {
                          const {height, bottom} = each.getBoundingClientRect();
                          return each.checkVisibility() && (height < 44 || each.closest('dialog') && each.closest('.does') && bottom > innerHeight);
                        }).map(each => each.outerHTML).join()""").asString())
                .as("controls that are too small or cut off on a phone")
                .isEmpty();
        browser.look(1440, 900, "light");
        browser.run(scroll);
        browser.photograph(PICTURES.resolve(name + ".png"));
    }
}
