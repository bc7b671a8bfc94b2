package io.millrace.proxy.feature.drill;

import static io.millrace.proxy.testing.udp.GtmSetup.EAST;
import static io.millrace.proxy.testing.udp.GtmSetup.WEST;
import static io.millrace.proxy.testing.udp.GtmSetup.WWW;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.ConsolePage;
import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.LossyPort;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drills, capacity and links in the console, in a real browser. */
@Tag("drills")
class DrillConsoleIT {

    private static final Path PICTURES = Path.of("target", "console");
    private static final String TOKEN = "0123456789abcdef".repeat(2);

    private static Browser browser;
    private static ConsolePage page;

    @TempDir
    private Path directory;

    private final Background traffic = new Background();
    private RecordingBackend primary;
    private RecordingBackend backup;
    private AdminNode node;

    @BeforeAll
    static void openBrowser() throws IOException {
        browser = Browser.start();
        page = new ConsolePage(browser);
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        browser.close();
    }

    @BeforeEach
    void startBackends() throws IOException {
        primary = RecordingBackend.start(BackendScript.ok("a"));
        backup = RecordingBackend.start(BackendScript.ok("b"));
    }

    @AfterEach
    void stop() throws IOException {
        browser.open("about:blank");
        traffic.close();
        node.close();
        primary.close();
        backup.close();
    }

    /** Each argument holds further keys of its section. */
    private String config(String admin, String zoneA, String zoneB) {
        return """
                admin: { bind: "127.0.0.1:0" %s }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: shop } ]
                pools:
                  - name: shop
                    health-check: { type: tcp, interval: 200ms, timeout: 5s, rise: 1 }
                    failover: { hold-down: 200ms, ramp-step: 100%%, slow-start: 0s }
                    zones:
                      - { name: zone-a, endpoints: [ "%s" ] %s }
                      - { name: zone-b, role: backup, endpoints: [ "%s" ] %s }
                """.formatted(admin, primary.address(), zoneA, backup.address(), zoneB);
    }

    private void open(String config) throws Exception {
        node = AdminNode.start(directory, config);
        InetSocketAddress web = node.node().addresses("web").get(0);
        var unused = traffic.start(() -> {
            try (RawClient client = RawClient.connect(web)) {
                while (!Thread.currentThread().isInterrupted()) {
                    client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
                }
            }
            return null;
        });
        browser.look(1440, 900, "light");
        browser.open("http://127.0.0.1:" + node.admin().address().getPort() + "/");
    }

    @Test
    void previewsStartsWatchesAndStopsADrillAndOpensItsReportWithAToken() throws Exception {
        Path tokens = Files.writeString(directory.resolve("tokens"), "alice " + TOKEN + "\n");
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-------"));
        open(config(", token-file: tokens", "", "") + GtmSetup.twoRegions());
        browser.await("document.activeElement.id === 'token'");
        browser.press(TOKEN + Browser.ENTER);
        page.awaitText(".channel", "zone-a 100");
        browser.await("['#drill', '#capacity', '#links'].every(id => document.querySelector(id).hidden)");

        page.click("button", "New drill");
        page.click("dialog[open] button", "Preview");
        page.awaitText("dialog[open] .error", "Choose at least one target");
        page.click("dialog[open] label", "zone zone-a");
        page.click("dialog[open] label", "address pool east");
        browser.await("document.querySelector('dialog[open] .main').disabled");
        page.click("dialog[open] button", "Preview");
        browser.await("/zone-a .fails.100.%0.%.*zone-b0.%100.%.*west0.%100.%/.test(" + text(".preview") + ")");
        assertThat(GtmSetup.client(node.node()).resolve(WWW)).containsExactly(EAST);
        page.inspect("drill-preview", "dialog[open]");

        page.type("dialog[open] [name=why]", "<img src=x>");
        page.click("dialog[open] button", "Start drill");
        page.awaitText("#drill", "Drill console-drill fails zone zone-a and address pool east");
        page.awaitText("#drill", "Started by alice: <img src=x>");
        browser.await("/requests[1-9].*failed0/.test(" + text("#drill dl") + ")");
        page.awaitText(".channel", "zone-b 100");
        page.awaitText(".endpoint .words", "down by a drill");
        page.awaitText(".event .tag:not(:empty)", "drill console-drill");
        GtmSetup.client(node.node()).await(WWW, WEST);
        page.inspect("drill-running", "#now");

        page.click("button", "Stop drill");
        browser.await("document.activeElement.id === 'stop-reason'");
        browser.press("seen enough" + Browser.ENTER);
        browser.await("document.querySelector('#drill').hidden");
        page.awaitText(".channel", "zone-a 100");
        GtmSetup.client(node.node()).await(WWW, EAST);
        browser.await("/console-drill (stopped|failed)/.test(" + text(".report") + ")");

        browser.run("document.querySelector('.report button').focus()");
        browser.press(Browser.ENTER);
        browser.showOtherTab();
        try {
            browser.await("document.querySelector('svg') && document.body.textContent.includes('seen enough')");
            assertThat(browser.run("return document.styleSheets.length").asInt())
                    .as("the content security policy allows the report's style")
                    .isOne();
            browser.photograph(PICTURES.resolve("drill-report.png"));
        } finally {
            browser.closeTab();
        }
    }

    @Test
    void showsMissingCapacityAndRefusesAPastedPlanUnlessForced() throws Exception {
        open(config("", ", capacity: 5000/s", ", capacity: 1/s"));
        page.awaitText("#findings", "Without zone zone-a");
        browser.await("/Without zone zone-a.*full.*overloaded/.test(" + text("#capacity") + ")");

        page.click("button", "New drill");
        page.click("dialog[open] label", "Plan as YAML");
        page.type("dialog[open] [name=text]", "name: evacuate\nfail: [ { zone: zone-x } ]\nduration: 1m");
        page.click("dialog[open] button", "Preview");
        browser.await("/plan:2:[0-9]+: .*zone-x/.test(" + text("dialog[open] .error") + ")");
        page.type("dialog[open] [name=text]", "name: evacuate\nfail: [ { zone: zone-a } ]\nduration: 1m");
        page.click("dialog[open] button", "Preview");
        browser.await("/Refused.*zone-b.*[0-9]/.test(" + text(".preview .finding") + ")");
        page.click("dialog[open] button", "Start drill");
        page.awaitText("dialog[open] .error", "overloaded");
        assertThat(node.json("/status").has("drill")).isFalse();
        page.inspect("drill-refused", "dialog[open]");

        page.click("dialog[open] label", "Force");
        page.click("dialog[open] label", "Hold");
        page.click("dialog[open] button", "Start drill");
        browser.await("/Hold evacuate.*does not expire. Forced by/.test(" + text("#drill") + ")");
        browser.photograph(PICTURES.resolve("drill-hold.png"));
        node.change("/drills/stop", "{}");
        page.awaitText(".channel", "zone-a 100");

        page.click(".zone button", "Drain");
        browser.await("document.activeElement.id === 'reason'");
        browser.press("new switch" + Browser.ENTER);
        page.awaitText("dialog[open]", "The change is in effect, with a warning");
    }

    @Test
    void aStopDialogDoesNotStopALaterDrill() throws Exception {
        String start = "{\"plan\": \"{ name: %s, fail: [ { zone: zone-b } ], duration: 1m }\"}";
        open(config("", "", ""));
        page.awaitText(".channel", "zone-a 100");
        node.change("/drills/start", start.formatted("first"));
        page.click("button", "Stop drill");
        browser.await("document.activeElement.id === 'stop-reason'");
        node.change("/drills/stop", "{}");
        node.change("/drills/start", start.formatted("second"));
        page.awaitText("#drill", "Drill second");

        browser.press(Browser.ENTER);
        page.awaitText("dialog[open] .error", "drill second is, and was not stopped");
        assertThat(node.json("/drills").at("/running/name").asString()).isEqualTo("second");
    }

    @Test
    void showsLinksWithTheirLoadAndDrainsOne() throws Exception {
        open(config("", ", via: { primary: [ line-1, line-2 ] }", "") + """
                links:
                  - { name: line-1, source: [ 127.0.0.11 ], bandwidth: 1Gbit }
                  - { name: line-2, source: [ 127.0.0.12 ], bandwidth: 8kbit }
                """);
        browser.await("/line-1[1-9].* sent.* of 1.Gbit.*primary, up/.test(" + text("#links .member") + ")");
        page.awaitText("#findings", "If link line-1 fails, line-2 would carry");
        page.inspect("links", "#links");

        page.click("#links .member:last-child button", "Drain");
        browser.await("document.activeElement.id === 'reason'");
        browser.press("new fibre" + Browser.ENTER);
        page.awaitText("#findings", "Link line-2: draining");
        page.awaitText("#findings", "Restore link line-2");
        page.awaitText("#links .member:last-child", "Restore");
    }

    @Test
    void showsTheLossAndDelayOfADegradedLink() throws Exception {
        try (LossyPort router = new LossyPort(InetAddress.getLoopbackAddress(), 0)) {
            open(config("", ", via: { primary: [ line-1 ], backup: [ vpn ] }", "") + """
                    links:
                      - name: line-1
                        source: [ 127.0.0.11 ]
                        health-check: { type: tcp, address: 127.0.0.1, port: %d, interval: 50ms, timeout: 10s, max-loss: 3%% }
                      - { name: vpn, source: [ 127.0.0.12 ] }
                    """.formatted(router.port()));
            page.awaitMatch("#links .member", "line-1.* % loss, .* ms delay");

            router.lossy(true);

            page.awaitMatch("#links [data-state=warn]", "line-1.*[1-9][0-9]* % loss.*primary, degraded: .*max-loss");
            page.awaitText(".events", "link line-1 is degraded");
            page.inspect("degraded-link", "#links");
        }
    }

    private static String text(String selector) {
        return "document.querySelector('" + selector + "')?.textContent";
    }
}
