package io.millrace.proxy.feature.gtm;

import static io.millrace.proxy.testing.udp.GtmSetup.EAST;
import static io.millrace.proxy.testing.udp.GtmSetup.WEST;
import static io.millrace.proxy.testing.udp.GtmSetup.WWW;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.ConsoleIT;
import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.udp.DnsClient;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The console of a node that runs only the traffic manager. */
@Tag("admin")
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "POOL_EMPTY", "FAILOVER"})
class GtmConsoleIT {

    private static final Path PICTURES = Path.of("target", "console");
    private static final String ADMIN = "admin: { bind: 127.0.0.1:0 }\n";

    private static Browser browser;

    @TempDir
    private Path directory;

    @BeforeAll
    static void openBrowser() throws IOException {
        browser = Browser.start();
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        browser.close();
        browser = null;
    }

    @Test
    void showsWhereSourcesAreSentAndSteersThem() throws Exception {
        try (SwitchableCheck check = new SwitchableCheck();
                AdminNode node = AdminNode.start(directory, ADMIN + GtmSetup.checkingEast(check.port(), "/"))) {
            DnsClient dns = GtmSetup.client(node.node());
            open(node);
            awaitText("#now-title", "No known fault affects clients");
            awaitText("#now", "One service in DNS");
            awaitText("#gtm-services", "203.0.113.0/24west (default)" + WEST);

            check.passes(false);
            awaitText("#gtm-services", "anyonewest (backup)" + WEST);
            awaitText("#findings", "Address pool east is unavailable");
            awaitText("#findings > [data-state=warn] details", "is on backup west");
            awaitText(".events", "policy anyone switched to the backup pools");
            browser.run("document.querySelector('.explain input').focus()");
            browser.press(WWW + Browser.TAB + "192.0.2.99" + Browser.ENTER);
            awaitText(".explain output", "A " + WEST);
            for (String scheme : List.of("light", "dark")) {
                browser.look(360, 800, scheme);
                assertThat(browser.run("return document.documentElement.scrollWidth")
                                .asInt())
                        .isLessThanOrEqualTo(360);
                browser.photograph(PICTURES.resolve("gtm-" + scheme + "-narrow.png"));
                browser.look(1440, 900, scheme);
                browser.photograph(PICTURES.resolve("gtm-" + scheme + ".png"));
                assertThat(ConsoleIT.barriers(browser)).as(scheme).isEmpty();
            }

            check.passes(true);
            steer("Fail back policy anyone of " + WWW, "");
            dns.await(WWW, EAST);
            steer("Pin to backup policy anyone of " + WWW, "<img src=x>");
            dns.await(WWW, WEST);
            awaitText("#findings", "<img src=x>");
            awaitText("#findings", "Unpin policy anyone");
            steer("Unpin policy anyone of service " + WWW, "");
            dns.await(WWW, EAST);
            steer("Force offline " + EAST + " of east", "new rack");
            dns.await(WWW, WEST);
            steer("Restore address " + EAST + " in pool east", "");
            awaitText("#gtm-services", "waits for an operator");
            browser.open("about:blank");
        }
    }

    @Test
    @ExpectedLog("PANIC_ENTERED")
    void asksBeforeTheLastRegionIsForcedOffline() throws Exception {
        try (AdminNode node = AdminNode.start(directory, ADMIN + GtmSetup.twoRegions())) {
            open(node);
            steer("Force offline address pool east", "new rack");
            steer("Force offline address pool west", "new rack");
            awaitText("dialog[open]", "policy anyone of " + WWW + " would have no available address pool");
            assertThat(node.json("/gtm/overrides").at("/overrides")).hasSize(1);
            browser.look(360, 800, "dark");
            browser.photograph(PICTURES.resolve("gtm-last-region.png"));

            browser.press(Browser.TAB + Browser.ENTER);
            awaitText("dialog[open]", "The change is in effect");
            assertThat(node.json("/gtm/overrides").at("/overrides")).hasSize(2);
            browser.open("about:blank");
        }
    }

    @Test
    void pagesAndFiltersManyServices() throws Exception {
        try (AdminNode node = AdminNode.start(directory, ADMIN + GtmSetup.twoRegions() + GtmSetup.services(9_999))) {
            open(node);
            awaitText("#gtm-services .pager", "1 to 25 of 10");
            browser.run("document.querySelector('#gtm-services .pager button:last-child').click()");
            awaitText("#gtm-services", "s48.gtm.example");
            browser.photograph(PICTURES.resolve("gtm-many.png"));
            browser.run("document.querySelector('#gtm-services input').focus()");
            browser.press("s9876");
            browser.await("document.querySelectorAll('#gtm-services .group').length === 1");
            awaitText("#gtm-services", "s9876.gtm.example");
            browser.open("about:blank");
        }
    }

    private static void open(AdminNode node) {
        browser.look(1440, 900, "light");
        browser.open("http://127.0.0.1:" + node.admin().address().getPort() + "/");
    }

    private static void awaitText(String selector, String text) {
        browser.await("document.querySelector('" + selector + "')?.textContent.includes('" + text + "')");
    }

    private static void steer(String label, String reason) {
        String button = "document.querySelector('button[aria-label=\"" + label + "\"]')";
        browser.await("!document.querySelector('dialog[open]') && !!" + button);
        browser.run(button + ".click()");
        browser.await("document.activeElement.id === 'reason'");
        browser.press(reason + Browser.ENTER);
    }
}
