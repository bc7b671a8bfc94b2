package io.millrace.proxy.control.admin;

import static io.millrace.proxy.control.admin.ConsolePage.DIALOG;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Browser;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An open console follows its node through restarts, reloads and overrides. */
@Tag("admin")
class ConsoleChangesIT extends ConsoleSession {
    private static final String EVENTS = ".events";

    private String text() {
        return zones.text("lb-1", "").replace("failback: manual, ", "");
    }

    private String backup() {
        return zones.backupPath().substring(zones.backupPath().lastIndexOf('/') + 1);
    }

    private void awaitFocus(String selector) {
        browser.await("document.activeElement.matches('" + selector + "')");
    }

    @Test
    void theEventsAreThoseOfTheRestartedNode() throws Exception {
        String text = withFixedAdminPort(text());
        AdminNode node = open(text);
        page.awaitMatch(EVENTS, "is up.*is up");

        zones.stop(node);
        zones.primaryCheck.passes(false);
        zones.backupCheck.passes(false);
        zones.start("lb-1", text);

        page.awaitMatch(EVENTS, "is down.*is down");
        assertThat(page.text(EVENTS)).doesNotContain("is up");
    }

    @Test
    void aChangeWithoutAResponseMayStillTakeEffect() throws Exception {
        AdminNode node = open(text());
        node.edit(text().replace("rise: 1", "rise: 2"));
        node.change("/reload", "{}");
        synchronized (node.reloads()) {
            page.change("Roll back", "too slow");
            page.awaitText(DIALOG + " .error", "No response yet. The change may still take effect.");
        }
        page.awaitText(".reload", "Rolled back by anonymous");
        awaitFocus(".reload");

        page.click("button", "Drain b of app");
        zones.stop(node);
        browser.press("new switch" + Browser.ENTER);
        page.awaitText(DIALOG + " .error", "The node did not respond. The change may still take effect");
    }

    @Test
    void theBannerOfADrillGoesStaleWithTheRest() throws Exception {
        AdminNode node = open(text());
        node.change("/drills/start", "{\"plan\": \"{ fail: [ { zone: a } ] }\"}");
        page.awaitMatch("#drill", "Rollback in.*requests");

        zones.stop(node);

        page.awaitText("#drill", "Whether it still runs is unknown.");
        assertThat(page.text("#drill")).doesNotContain("Rollback in", "requests");
        browser.await("document.querySelector('#drill button').disabled"
                + " && getComputedStyle(document.querySelector('#drill')).filter === 'grayscale(1)'");
        page.inspectLayout("stale-drill", "#silence");
    }

    @Test
    void aRefusedReloadGoesWhenTheFileIsCorrected() throws Exception {
        AdminNode node = open(text());
        node.edit(text() + "nonsense: true\n");
        assertThat(node.post("/reload", "{}").status()).isEqualTo(422);
        page.awaitText("#findings", "The last reload changed nothing");
        page.awaitText("#account", "the file was refused");

        node.edit(text());

        page.awaitText(".reload", "matches the file");
        assertThat(page.text("main")).doesNotContain("nonsense");
    }

    @Test
    void theSearchFindsEveryName() throws Exception {
        open(text().replace("listeners:", "links: [ { name: line-1, source: [ 127.0.0.11 ] } ]\nlisteners:"));
        for (String name : List.of("app/" + backup(), "b/" + backup(), backup() + " of app", "app/b")) {
            assertThat(rowsFoundBy(name)).as(name).isEqualTo("app,b," + backup());
        }
        assertThat(rowsFoundBy("WEB")).isEqualTo("web");
        assertThat(page.text(".traffic .empty:not([hidden])")).isEmpty();

        assertThat(rowsFoundBy("line-1")).isEmpty();
        page.inspect("search", ".elsewhere");
        page.click(".elsewhere button", "Links");
        awaitFocus("#links");
    }

    private String rowsFoundBy(String query) {
        page.type(".flows input", query);
        return browser.run("""
                return [...document.querySelector('.flows').querySelectorAll('tbody .label')]
                  .filter(label => label.checkVisibility())
                  .map(label => label.querySelector('b, span').textContent).join()""").asString();
    }

    @Test
    void anEndpointWithAnOverriddenWeightShowsItAndCanBeDrained() throws Exception {
        AdminNode node = open(text());
        String row = ".endpoint:last-child";
        node.change(zones.backupPath(), "{\"weight\": 5}");
        page.awaitText(row + " .words", "up; weight 5 by override");
        assertThat(page.text(row + " .act")).isEqualTo("DrainRestore");
        page.inspect("weight", row);

        page.change("Drain " + backup(), "new disk");
        page.awaitText(row + " .words", "draining, by override; weight 5 by override");
        page.click("#findings button", "Restore");
        page.awaitMatch(DIALOG, "weight 5 .* and draining .anonymous: new disk");
        browser.press(Browser.ENTER);
        page.awaitNone("#findings li");
        awaitFocus("#now");
        assertThat(page.text(row + " .words")).isEqualTo("up");
    }

    @Test
    void aTokenCanBeEnteredAfterItsDialogWasCancelled() throws Exception {
        String token = "0123456789abcdef".repeat(2);
        page.open(zones.start(
                "lb-1",
                text().replace(
                                "admin: {",
                                "admin: { token-file: " + ConsolePage.tokenFile(directory, "ann", token) + ",")));
        page.click(DIALOG + " button", "Cancel");
        page.awaitText("#link", "token required");
        page.inspectLayout("no-token", "#silence");

        page.click("button", "Enter token");
        page.enterToken(token);
        page.awaitNone("#silence");
    }

    @Test
    void anOverrideNeedsAReasonAndShowsItsExpiryInLocalTime() throws Exception {
        browser.timeZone("Asia/Kolkata");
        AdminNode node = open(text());
        page.change("Drain b of app", "   ");
        awaitFocus("#reason:invalid");

        browser.press("new switch" + Browser.ENTER);
        page.awaitText("#findings", "by anonymous: new switch");
        Instant until =
                Instant.parse(node.json("/overrides").at("/overrides/0/until").asString());
        assertThat(page.text("#findings"))
                .contains(DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT)
                                .format(until.atZone(ZoneId.of("Asia/Kolkata")))
                        + ", by");
    }

    @Test
    void anExpiryIsNamedAsSuch() throws Exception {
        open(text()).change("/zones/b", "{\"state\": \"draining\", \"expires\": \"1s\"}");
        page.awaitText(EVENTS, "changed from draining weight 1 to ready weight 1: the override has expired");
    }

    @Test
    void largeTextCutsNoAddress() throws Exception {
        open(text() + "  - { name: six, endpoints: [ \"[2001:db8:1234:5678:9abc:def0:1234:5678]:18080\" ] }\n");
        browser.run("document.body.style.fontSize = '24px'");
        page.inspect("large-text", ".flows");
        for (int width : List.of(1440, 800, 360)) {
            browser.look(width, 900, "light");
            assertThat(browser.run("""
                            return [...document.querySelectorAll('tr:is(.listener, .endpoint) :is(.name, .label, .label > *)')]
                              .filter(each => each.scrollWidth > each.clientWidth).map(each => each.textContent).join()""").asString()).as("cut at %d px", width).isEmpty();
        }
    }
}
