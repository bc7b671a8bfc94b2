package io.millrace.proxy.control.admin;

import static io.millrace.proxy.control.admin.ConsolePage.DIALOG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Finding, disconnecting and banning clients in the console. */
@Tag("admin")
class ConsoleClientsIT extends ConsoleSession {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String MARKUP = "<img src=x onerror=alert(1)>";

    private static RawClient connect(AdminNode node) throws IOException {
        RawClient client = RawClient.connect(node.node().addresses("web").get(0));
        assertThat(client.exchange(GET).text()).isEqualTo("primary");
        return client;
    }

    @Test
    void theTopClientIsDisconnectedBannedAndUnbanned() throws Exception {
        AdminNode node = open(zones.text("lb-1", ""));
        page.click("button", "Count for");
        Await.until(
                "the count has ended",
                () -> TwoZones.whoServes(node).equals("primary")
                        && page.text("#clients").contains("Counted for 5 s"));
        page.awaitMatch("#clients .member", "127.0.0.1[0-9 ]+ requests .100 %.0 errors.*B.* connections");

        try (RawClient client = connect(node)) {
            page.change("Disconnect 127.0.0.1", "stuck");
            page.awaitText(DIALOG, "Ended one connection.");
            assertThatThrownBy(() -> client.exchange(GET)).isInstanceOf(IOException.class);
        }
        page.click(DIALOG + " button", "Close");
        browser.await("document.activeElement.ariaLabel === 'Disconnect 127.0.0.1'");

        try (RawClient client = connect(node)) {
            page.change("Ban 127.0.0.1", MARKUP);
            page.awaitMatch("#bans .member", "127.0.0.1until .*by anonymous<img src=x");
            assertThatThrownBy(() -> client.exchange(GET)).isInstanceOf(IOException.class);
        }
        page.awaitText(".events", "127.0.0.1 is banned");
        assertThat(browser.run("return document.images.length").asInt()).isZero();
        page.inspect("clients", "#clients table");

        page.change("Unban 127.0.0.1", "done");
        page.awaitNone("#bans");
        assertThat(TwoZones.whoServes(node)).isEqualTo("primary");
    }

    @Test
    void aWrongAddressIsRefusedAndAWideBlockAsksAgain() throws Exception {
        AdminNode node = open(zones.text("lb-1", ""));
        page.click("button", "Ban a client");
        browser.press("203.0.113" + Browser.TAB + "scraper" + Browser.ENTER);
        page.awaitMatch(DIALOG + " [role=alert]", "address .203.0.113. .expected");
        page.inspect("ban-refused", DIALOG);

        page.type("#steer-address", "10.0.0.0/8\n");
        page.awaitMatch(DIALOG, "Nothing has changed yet.*10.0.0.0/8");
        browser.await("document.activeElement.textContent === 'Cancel'");
        assertThat(node.json("/bans").at("/total").asInt()).isZero();
        page.inspect("ban-force", DIALOG);
        page.click(DIALOG + " button", "Ban anyway");
        page.awaitText("#bans", "10.0.0.0/8");

        node.change("/bans", "{\"address\": \"10.1.1.1\"}");
        page.change("Unban 10.1.1.1", "done");
        page.awaitText(DIALOG, "10.1.1.1 is still banned by 10.0.0.0/8.");
    }

    @Test
    void bansArePagedAndSearched() throws Exception {
        AdminNode node = open(zones.text("lb-1", ""));
        for (int i = 1; i <= 30; i++) {
            node.change("/bans", "{\"address\": \"203.0.113." + i + "\", \"reason\": \"scraper\"}");
        }
        page.awaitMatch("#bans", "30 of at most 100 000.*1 to 25 of 30");
        page.click("#bans button", "Next");
        page.awaitText("#bans", "26 to 30 of 30");
        page.inspect("bans", "#bans");

        page.type("#bans input", "203.0.113.");
        page.awaitText("#bans .pager", "expected");
        page.awaitNone("#bans .member");
        browser.press("17");
        browser.await("[...document.querySelectorAll('#bans .member .name')].map(name => name.textContent).join()"
                + " === '203.0.113.17'");
    }

    @Test
    void theConnectionsOfADrainedEndpointCanBeEnded() throws Exception {
        AdminNode node = open(zones.text("lb-1", "").replace("protocol: http", "protocol: tcp"));
        try (RawClient client = connect(node)) {
            page.awaitText(".endpoint .open", "1");
            assertThat(page.text(".endpoint .act")).isEqualTo("Drain");
            node.change("/zones/a", "{\"state\": \"draining\"}");

            page.change("Disconnect 127.0.0.1:", "switchover");

            page.awaitText(DIALOG, "Ended one connection.");
            page.inspect("disconnected", DIALOG);
            assertThatThrownBy(() -> client.exchange(GET)).isInstanceOf(IOException.class);
        }
    }
}
