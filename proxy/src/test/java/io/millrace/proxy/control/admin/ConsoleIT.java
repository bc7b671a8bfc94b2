package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The console of a node that has traffic, as somebody in front of a browser finds it. */
@Tag("lab")
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_", "ZONE_MARKED", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY"})
public class ConsoleIT {
    private static final Path PICTURES = Path.of("target", "console");
    private static final int MOST_STEPS = 60;
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final long BETWEEN_REQUESTS_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private static Browser browser;

    @TempDir
    private Path folder;

    private RecordingBackend one;
    private RecordingBackend two;
    private RecordingBackend backup;
    private AdminNode node;
    private Background traffic;

    @BeforeAll
    static void openBrowser() throws IOException {
        browser = Browser.start();
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        browser.close();
        browser = null;
    }

    @BeforeEach
    void start() throws Exception {
        one = RecordingBackend.start(BackendScript.ok("one"));
        two = RecordingBackend.start(BackendScript.ok("two"));
        backup = RecordingBackend.start(BackendScript.ok("backup"));
        node = AdminNode.start(folder, twoZones(0));
        traffic = new Background();
        traffic.start(this::send);
        browser.look(1440, 900, "light");
        browser.open(page());
        browser.await("document.querySelector('.channel')?.textContent.match(/^zone-a 100/)");
    }

    @AfterEach
    void stop() throws Exception {
        browser.open("about:blank");
        traffic.close();
        node.close();
        one.close();
        two.close();
        backup.close();
    }

    private String twoZones(int adminPort) {
        return """
                admin: { bind: "127.0.0.1:%d" }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: shop } ]
                pools:
                  - name: shop
                    health-check: { type: tcp, interval: 200ms, timeout: 10s, fall: 2 }
                    zones:
                      - { name: zone-a, role: primary, endpoints: [ "%s", "%s" ] }
                      - { name: zone-b, role: backup, endpoints: [ "%s" ] }
                """.formatted(adminPort, one.address(), two.address(), backup.address());
    }

    @Test
    void aForwardedListenerShowsItsModeAndItsEndpoints() throws Exception {
        browser.run("""
                const json = Response.prototype.json;
                const service = {table: 't', listener: 'web', mode: 'direct', address: '192.0.2.10:5432', active: true, connections: 7,
                  copies: 3, peers: ['lb-2'], endpoints: [{name: '10.0.0.1:5432', inPool: true, connections: 5, sentBytes: 9000000},
                    {name: '10.0.0.2:5432', inPool: false, connections: 2, sentBytes: 4096}]};
                Response.prototype.json = async function () { return {...await json.call(this), forwarding: {services: [service]}}; };
                """);
        browser.await("document.querySelector('tr.listener').textContent.includes('direct to shop')");
        browser.await(
                "/removed.: 2 open, 4.* sent, replies not seen/.test(document.querySelector('#forwarding:not([hidden])').textContent)");
        browser.photograph(PICTURES.resolve("forwarding.png"));
    }

    @Test
    @Tag("overload")
    void aZoneWhoseClientsGiveUpIsAProblemAndCountsAsFailed() throws Exception {
        try (RecordingBackend silent = RecordingBackend.start(BackendScript.silent())) {
            traffic.close();
            node.edit(twoZones(0).replace(one.address() + "\", \"" + two.address(), silent.address()));
            node.change("/reload", "{}");
            InetSocketAddress web = node.node().addresses("web").get(0);
            traffic = new Background();
            traffic.start(() -> {
                while (!Thread.currentThread().isInterrupted()) {
                    RawClient client = RawClient.connect(web).send(GET);
                    client.silentFor(1000);
                    client.reset();
                }
                return null;
            });
            browser.await("document.body.textContent.includes('set overload: on')");
            browser.await(
                    "[...document.querySelectorAll('.hot')].filter((cell) => cell.textContent.includes('100')).length >= 3");
            traffic.close();
        }
    }

    @Test
    void tapsFromAPoolAndFromAProblemUntilTheDialogCloses() throws Exception {
        browser.run("document.querySelector('[aria-label=\"Tap pool shop\"]').click()");
        // The first request may have begun before the tap, and then has no recorded attempt.
        browser.await("document.querySelectorAll('.tapped li')[1]?.textContent.match(/200 served.*attempt.*shop.127/)");
        browser.run("document.querySelector('dialog.tap').close()");
        traffic.close();
        for (RecordingBackend backend : List.of(one, two, backup)) {
            backend.refuse();
            for (BackendConnection pooled : backend.connections()) {
                pooled.close();
            }
        }

        String button =
                "[...document.querySelectorAll('.finding button')].find(b => !b.hidden && b.textContent === 'Tap')";
        browser.await(button);
        browser.run(button + ".click()");
        browser.await("document.querySelector('.tap [role=status]').textContent.startsWith('Showing')");
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            client.send("GET /cart?token=secret HTTP/1.1\r\nHost: a\r\n\r\n");
            // The last request of the background traffic can be listed too.
            browser.await("[...document.querySelectorAll('.tapped li')]"
                    + ".some(li => li.textContent.match(/503 failed.*token=[*].*connect_refused/))");
        }
        browser.photograph(PICTURES.resolve("tap.png"));
        assertThat(barriers(browser)).isEmpty();
        browser.look(360, 800, "dark");
        browser.photograph(PICTURES.resolve("tap-narrow.png"));

        browser.run("document.querySelector('dialog.tap').close()");
        Await.until(
                "the end of the tap",
                () -> node.node().meters().get("millrace.tap.active").gauge().value() == 0);
    }

    private String page() {
        return "http://127.0.0.1:" + node.admin().address().getPort() + "/";
    }

    private Void send() throws IOException {
        InetSocketAddress web = node.node().addresses("web").get(0);
        try (RawClient client = RawClient.connect(web)) {
            while (!Thread.currentThread().isInterrupted()) {
                client.exchange(GET);
                LockSupport.parkNanos(BETWEEN_REQUESTS_NANOS);
            }
        }
        return null;
    }

    @Test
    void aFailoverIsSeenWithItsCauseAndHowLongItTook() throws Exception {
        // One that was never known to be up has no traffic to lose.
        browser.await(
                "[...document.querySelectorAll('.event')].filter(e => e.textContent.includes(' is up')).length === 3");
        one.refuse();
        two.refuse();
        browser.await("document.querySelector('.channel').textContent.match(/zone-b 100.*backup/)");
        browser.await(
                "document.querySelector('#now').textContent.match(/Pool shop: 100 % on backups; served by zone-b/)");
        browser.await("document.querySelector('#findings').textContent.includes('refused')");
        browser.await(
                "[...document.querySelectorAll('.event')].some(e => e.textContent.match(/traffic leaves zone-a.*moved within/))");
        browser.await("document.querySelector('#now-title').textContent === 'Clients are served'");
        browser.await(
                "document.querySelector('#findings').children.length === 1 && !document.querySelector('[data-state=bad], .hot')");
        awaitFinding("down for");
        go("3 consequences");
        browser.press(Browser.ENTER);
        browser.run("window.before = document.querySelector('#findings').textContent");
        browser.await("document.querySelector('#findings').textContent !== window.before");
        assertThat(browser.run("return document.activeElement.matches('details[open] > summary')")
                        .asBoolean())
                .as("unfolded and focused after a refresh")
                .isTrue();
        for (String scheme : List.of("light", "dark")) {
            browser.look(360, 800, scheme);
            assertThat(browser.run("return document.documentElement.scrollWidth")
                            .asInt())
                    .isLessThanOrEqualTo(360);
            browser.photograph(PICTURES.resolve("failover-" + scheme + "-narrow.png"));
            browser.look(1440, 900, scheme);
            browser.photograph(PICTURES.resolve("failover-" + scheme + ".png"));
            assertThat(barriers(browser)).as(scheme).isEmpty();
        }
        assertThat(
                        browser.run(
                                "return performance.getEntriesByType('resource').map(each => new URL(each.name).origin).filter(each => each !== origin)"))
                .isEmpty();
    }

    @Test
    @Tag("admin")
    void ratesAndLatenciesAreThoseOfTheTraffic() {
        browser.await("Number(document.querySelector('#totals dd').textContent) > 0");
        for (String row : List.of(".listener", ".pool", ".zoneline", ".endpoint")) {
            browser.await("Number(document.querySelector('" + row + " .rate').textContent) > 0");
        }
        browser.await("document.querySelector('.endpoint .spark path').getAttribute('d').includes('L')");
    }

    @Test
    @Tag("admin")
    void whoServesInNeedAndWhoWaitsForTrafficIsTold() throws Exception {
        node.edit(twoZones(0).replace("    zones:", "    failover: { failback: manual }\n    zones:"));
        assertThat(node.reloads().reload().problems()).isEmpty();
        List<RecordingBackend> all = List.of(one, two, backup);
        for (RecordingBackend each : all) {
            each.refuse();
        }
        awaitFinding("Pool shop: panic: failing endpoints get traffic; 0 of 3 endpoints are available");
        browser.photograph(PICTURES.resolve("panic.png"));
        for (String zone : List.of("zone-a", "zone-b")) {
            node.change("/zones/" + zone, "{\"state\": \"maintenance\"}");
        }
        awaitFinding("Pool shop: no endpoint can serve");
        browser.await(
                "document.querySelector('#now-title[data-state=bad]') && document.querySelector('.pool [data-state=bad]')");
        browser.photograph(PICTURES.resolve("nobody.png"));

        for (RecordingBackend each : all) {
            each.comeBack();
        }
        node.change("/zones/zone-b", "{\"state\": \"ready\"}");
        awaitFinding("Pool shop: 100 % on backups; served by zone-b");
        node.change("/zones/zone-a", "{\"state\": \"ready\"}");
        awaitFinding("may fail back; served by zone-b; the primary zones wait for their traffic");
        browser.photograph(PICTURES.resolve("waiting.png"));
        go("Fail back shop");
        browser.press(Browser.ENTER);
        browser.press(Browser.ENTER);
        awaitFinding("traffic returns step by step");
        assertThat(browser.run("return [...document.querySelectorAll('#findings button:not([hidden])')]"
                                + ".map((button) => button.textContent).join()")
                        .asString())
                .as("what has begun needs no other word")
                .contains("Show")
                .doesNotContain("Fail back");
    }

    private static void awaitFinding(String words) {
        browser.await("document.querySelector('#findings').textContent.includes('" + words + "')");
    }

    @Test
    @Tag("admin")
    void aDrainThatHasComeToEmptyThePoolAsksFirst() throws IOException {
        go("Drain zone-a in all pools");
        browser.press(Browser.ENTER);
        browser.await("document.activeElement.id === 'reason'");
        backup.refuse();
        TwoZones.awaitValue(node, "/pools/shop", "/zones/1/endpoints/0/health", "down");
        browser.press("new switch" + Browser.ENTER);
        browser.await("document.querySelector('dialog[open]')?.textContent.includes('pool shop would have no healthy')"
                + " && document.activeElement.textContent === 'Cancel'");
        assertThat(node.json("/overrides").at("/overrides")).isEmpty();
        browser.photograph(PICTURES.resolve("empty-pool.png"));
        assertThat(barriers(browser)).isEmpty();

        traffic.close();
        browser.press(Browser.TAB + Browser.ENTER);
        TwoZones.awaitValue(node, "/overrides", "/overrides/0/reason", "new switch");
    }

    @Test
    @Tag("admin")
    void aZoneIsDrainedInAllPools() {
        go("Drain zone-a in all pools");
        browser.press(Browser.ENTER);
        browser.press("new switch" + Browser.ENTER);
        awaitFinding("Zone zone-a of all pools: draining");
        browser.await("document.querySelector('.channel').textContent.match(/zone-b 100.*backup/)");
    }

    @Test
    @Tag("admin")
    void restoreEndsTheExceptionOfOnePool() throws IOException {
        node.change("/zones/zone-a", "{\"state\": \"draining\"}");
        node.change("/pools/shop/zones/zone-a", "{\"state\": \"ready\", \"expires\": \"1h\"}");
        awaitFinding("Zone zone-a of shop: ready");

        steer("Restore", "zone-a");
        browser.press(Browser.ENTER);

        browser.await("!document.querySelector('#findings').textContent.includes('zone-a of shop: ready')");
        assertThat(node.json("/overrides").at("/overrides")).hasSize(1);
        assertThat(node.json("/pools/shop/zones/zone-a")
                        .at("/endpoints/0/state")
                        .asString())
                .isEqualTo("draining");
    }

    @Test
    @Tag("admin")
    void aLongListOfProblemsUnfolds() throws IOException {
        for (RecordingBackend each : List.of(one, two, backup)) {
            node.change("/pools/shop/endpoints/" + each.address(), "{\"state\": \"draining\"}");
        }
        for (String zone :
                List.of("/zones/zone-a", "/zones/zone-b", "/pools/shop/zones/zone-a", "/pools/shop/zones/zone-b")) {
            node.change(zone, "{\"state\": \"maintenance\"}");
        }
        browser.await("!document.querySelector('#now > button').hidden");
        String shown = "document.querySelector('#findings').children.length";
        assertThat(browser.run("return " + shown).asInt()).isEqualTo(6);
        browser.run("document.querySelector('#now > button').click()");
        assertThat(browser.run("return " + shown).asInt()).isGreaterThan(6);
    }

    @Test
    @Tag("admin")
    void tellsWhichEndpointAClientIsBoundToAndHowTheClusterIs() throws Exception {
        browser.runFirst("""
                const asked = window.fetch;
                window.fetch = async (path, options) => {
                  const answer = await asked(path, options);
                  return location.hash === '#cluster' && path === 'status'
                    ? Response.json({...await answer.json(), cluster: {peers: [{name: 'lb-2', ready: true, lag: 0, differences: 0}, {name: 'lb-3', ready: false, lag: 7}]}})
                    : answer;
                };
                """);
        node.edit(twoZones(0).replace("    zones:", "    affinity: { table: { on: source } }\n    zones:"));
        assertThat(node.reloads().reload().problems()).isEmpty();
        browser.open("about:blank");
        browser.open(page() + "#cluster");
        browser.await(
                "document.querySelector('[aria-labelledby=account-title]')?.textContent.match(/lb-2in sync, the same sessions.*lb-3not ready, 7 changes behind/)");
        browser.await("!document.querySelector('.client').hidden");
        browser.run("document.querySelector('#client').focus()");
        browser.press("nonsense" + Browser.ENTER);
        browser.await("document.querySelector('.client output').textContent.includes('not an address')");
        browser.run("document.querySelector('#client').select()");
        browser.press("127.0.0.1" + Browser.ENTER);
        browser.await("document.querySelector('.client output').textContent.match(/^shop: 127.0.0.1:[0-9]+$/)");
        browser.photograph(PICTURES.resolve("client.png"));
    }

    @Test
    @Tag("admin")
    void anEndpointIsDrainedAndRestoredByAFewKeys() {
        steer("Drain", one.address());
        browser.press("new disk" + Browser.ENTER);
        browser.await("document.querySelector('#findings').textContent.match(/: draining, until .*new disk/)");
        awaitMoreAt(two);
        long before = one.receivedBytes();
        awaitMoreAt(two);
        assertThat(one.receivedBytes()).isEqualTo(before);

        browser.run("document.querySelector('#now').focus()");
        steer("Restore", one.address());
        assertThat(browser.run("return document.querySelector('#findings').textContent")
                        .asString())
                .contains("Restore " + one.address());
        browser.press(Browser.ENTER);
        browser.await("document.querySelector('#findings').children.length === 0");
        awaitMoreAt(one);
    }

    /** Presses the button beside an endpoint, which opens a dialog with the focus where the reason goes. */
    private static void steer(String word, String endpoint) {
        go(word + " " + endpoint + " of shop");
        browser.press(Browser.ENTER);
        browser.await("document.activeElement.id === 'reason'");
    }

    /** Goes to a button as somebody without a mouse does. */
    private static void go(String button) {
        for (int steps = 0; steps < MOST_STEPS; steps++) {
            browser.press(Browser.TAB);
            String reached = browser.run(
                            "return document.activeElement.getAttribute('aria-label') ?? document.activeElement.textContent")
                    .asString();
            if (reached.equals(button)) {
                return;
            }
        }
        throw new AssertionError(button + " is not reached by the keyboard");
    }

    private static void awaitMoreAt(RecordingBackend backend) {
        long goal = backend.receivedBytes() + 20L * GET.length();
        Await.until("more requests", () -> backend.receivedBytes() > goal);
    }

    /** What keeps some people from using the page as it is, by the rules of WCAG that a program can check. */
    public static String barriers(Browser browser) throws IOException {
        try (InputStream axe =
                ConsoleIT.class.getResourceAsStream("/META-INF/resources/webjars/axe-core/4.6.3/axe.min.js")) {
            browser.run(new String(axe.readAllBytes(), StandardCharsets.UTF_8) + "; window.axe = axe");
        }
        return browser.run(
                        "return axe.run().then(found => found.violations.map(each => each.id + ' ' + each.nodes[0].html).join('\\n'))")
                .asString();
    }

    @Test
    @Tag("admin")
    void aSilentNodeIsSeenAsSuchUntilItAnswersAgain() throws Exception {
        int port = node.admin().address().getPort();
        traffic.close();
        node.close();
        browser.await(
                "document.querySelector('#silence').textContent.match(/No response for/) && !document.querySelector('#silence').hidden");
        assertThat(browser.run("return document.querySelector('#link').textContent")
                        .asString())
                .isEqualTo("no response");
        browser.await("document.querySelector('#now-title').textContent === 'What clients get is unknown'");
        browser.photograph(PICTURES.resolve("silence.png"));
        node = AdminNode.start(folder, twoZones(port));
        browser.await(
                "document.querySelector('#silence').hidden && document.querySelector('#link').textContent === 'live'");
    }

    /** The page does not ask by itself here, so whatever it shows it has heard of. */
    @Test
    @Tag("admin")
    void eventsAreHeardAlsoWhenTheirStreamWasCut() throws Exception {
        browser.runFirst("""
                const later = window.setTimeout;
                window.setTimeout = (task, millis) => later(task, location.hash === '#hearing' && millis === 1000 ? 1e9 : millis);
                """);
        browser.open("about:blank");
        browser.open(page() + "#hearing");
        browser.await("document.querySelector('.channel')?.textContent.match(/^zone-a 100/)");
        node.change("/zones/zone-a", "{\"state\": \"draining\", \"reason\": \"new disk\"}");
        awaitFinding("new disk");

        int port = node.admin().address().getPort();
        traffic.close();
        node.close();
        node = AdminNode.start(folder, twoZones(port));
        node.change("/zones/zone-a", "{\"state\": \"draining\", \"reason\": \"new switch\"}");
        awaitFinding("new switch");
    }

    /** More tabs than a browser has connections to one node. */
    @Test
    @Tag("admin")
    void tabsDoNotKeepEachOtherFromTheNode() throws Exception {
        int tabs = 0;
        try {
            while (tabs < 8) {
                browser.openInFront(page());
                tabs++;
                browser.await("document.querySelector('#link').textContent === 'live'");
            }
            aZoneIsDrainedInAllPools();
        } finally {
            for (; tabs > 0; tabs--) {
                browser.closeTab();
            }
        }
        browser.await("!document.hidden");
    }

    @Test
    void aTokenOpensAPageThatIsNotForEverybody() throws Exception {
        String token = "0123456789abcdef".repeat(2);
        Path tokens = Files.writeString(folder.resolve("tokens"), "alice " + token + "\n");
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-------"));
        node.edit(twoZones(0)
                .replace("admin: {", "admin: { token-file: tokens,")
                .replace("    zones:", "    affinity: { table: { on: source } }\n    zones:"));
        assertThat(node.reloads().reload().problems()).isEmpty();
        browser.open("about:blank");
        browser.open(page());
        browser.await(
                "document.querySelector('dialog[open] #token') === document.activeElement && document.activeElement");
        browser.press("wrong" + Browser.ENTER);
        browser.await("document.querySelector('dialog[open]')?.textContent.includes('refused the token')");
        browser.press(token + Browser.ENTER);
        browser.await("document.querySelector('#link').textContent === 'live'");
        browser.await(
                "document.querySelector('[aria-labelledby=account-title]').textContent.includes('Sessions of shop')");
        assertThat(browser.run("return location.href").asString()).isEqualTo(page());
    }

    /** Texts of all kinds reach the page from servers, operators and other nodes; here each of them is a trap. */
    @Test
    void namesThatAreMarkupAreShownAndNothingElse() throws Exception {
        browser.runFirst("""
                const known = new Set(['protocol', 'mode', 'role', 'state', 'health', 'ejection', 'availability', 'outcome', 'event', 'at']);
                const trap = (value, name) => typeof value === 'string' ? known.has(name) ? value : value + '<img src=x onerror=window.caught=1>'
                    : Array.isArray(value) ? value.map(each => trap(each, name))
                    : value && typeof value === 'object' ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, trap(each, key)]))
                    : value;
                const ask = window.fetch;
                window.fetch = async (path, options) => {
                  const answer = await ask(path, options);
                  return location.hash === '#traps' && path === 'status' ? Response.json(trap(await answer.json())) : answer;
                };
                """);
        browser.open("about:blank");
        browser.open(page() + "#traps");
        browser.await("document.querySelector('.channel')?.textContent.includes('<img src=x')");
        assertThat(browser.run("return document.querySelectorAll('img').length + ' ' + window.caught")
                        .asString())
                .isEqualTo("0 undefined");
        browser.photograph(PICTURES.resolve("traps.png"));
    }

    private void reloadWithFiveHundredEndpoints() throws IOException {
        String endpoints = IntStream.range(0, 500)
                .mapToObj(i -> "127.1." + i / 250 + "." + (i % 250 + 1) + ":9")
                .collect(Collectors.joining("\", \"", "\"", "\""));
        traffic.close();
        node.edit("""
                admin: { bind: "127.0.0.1:0" }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: shop } ]
                pools: [ { name: shop, zones: [ { name: zone-a, endpoints: [ %s ] } ] } ]
                """.formatted(endpoints));
        assertThat(node.reloads().reload().problems()).isEmpty();
    }

    @Test
    @Tag("admin")
    void fiveHundredEndpointsAreAllReachedByPaging() throws Exception {
        reloadWithFiveHundredEndpoints();
        browser.open("about:blank");
        browser.open(page());
        browser.await("document.querySelector('#now').textContent.includes('500 endpoints')");
        assertThat(pageThroughEndpoints()).isEqualTo(500);
        browser.photograph(PICTURES.resolve("500-endpoints.png"));
    }

    @Test
    @Tag("admin")
    void manyPoolsArePagedWithTheFaultyOnesFirst() throws Exception {
        traffic.close();
        node.edit("""
                admin: { bind: "127.0.0.1:0" }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: p0 } ]
                pools:
                %s  - { name: broken, health-check: { type: tcp }, endpoints: [ "127.0.0.1:9" ] }
                """.formatted(IntStream.range(0, 119)
                .mapToObj(i -> "  - { name: p" + i + ", endpoints: [ \"127.0.0.1:9\" ] }\n")
                .collect(Collectors.joining())));
        assertThat(node.reloads().reload().problems()).isEmpty();
        browser.open("about:blank");
        browser.open(page());
        browser.await("document.querySelector('tr.pool b')?.textContent === 'broken'");
        assertThat(browser.run("""
                        const seen = new Set();
                        const sizes = [];
                        for (let page = 0; page < 3; page++) {
                          sizes.push(document.querySelectorAll('tr.pool').length);
                          document.querySelectorAll('tr.pool b').forEach(name => seen.add(name.textContent));
                          document.querySelector('.pages button:last-child:not([hidden])')?.click();
                        }
                        return `${sizes} ${seen.size}`;
                        """).asString()).isEqualTo("50,50,20 120");
        assertThat(browser.run("""
                        const find = document.querySelector('.flows input');
                        find.value = 'p77';
                        find.dispatchEvent(new Event('input'));
                        return [...document.querySelectorAll('tr.pool b')].map(name => name.textContent).join();
                        """).asString()).isEqualTo("p77");
    }

    /** Returns how many different endpoints the pages show. */
    private static int pageThroughEndpoints() {
        return browser.run("""
                document.querySelector('.fold').click();
                const seen = new Set();
                for (let next; next = document.querySelector('.more button:last-child:not([hidden])');) {
                  next.click();
                  document.querySelectorAll('.endpoint .name').forEach(name => seen.add(name.textContent));
                }
                return seen.size;
                """).asInt();
    }

    @Test
    @Tag("benchmarks")
    void reportsTheTimeToDrawFiveHundredEndpoints() throws Exception {
        reloadWithFiveHundredEndpoints();
        browser.runFirst("""
                window.drawn = [];
                const read = Response.prototype.json;
                Response.prototype.json = async function () {
                  const status = await read.call(this);
                  if (!this.url.endsWith('/status')) {
                    return status;
                  }
                  const began = performance.now();
                  setTimeout(() => {
                    document.body.getBoundingClientRect();
                    drawn.push(performance.now() - began);
                  });
                  return status;
                };
                """);
        double firstMillis = Double.MAX_VALUE;
        double nextMillis = Double.MAX_VALUE;
        for (int i = 0; i < 3; i++) {
            browser.open("about:blank");
            browser.open(page());
            browser.await("drawn.length > 1 && document.querySelector('#now').textContent.includes('500 endpoints')");
            firstMillis = Math.min(firstMillis, browser.run("return drawn[0]").asDouble());
            nextMillis = Math.min(nextMillis, browser.run("return drawn[1]").asDouble());
        }
        assertThat(pageThroughEndpoints()).isEqualTo(500);
        double filterMillis = browser.run("""
                const find = document.querySelector('input[type=search]');
                const draw = words => {
                  const began = performance.now();
                  find.value = words;
                  find.dispatchEvent(new Event('input'));
                  document.body.getBoundingClientRect();
                  return performance.now() - began;
                };
                return Math.min(...[1, 2, 3].map(() => draw('nobody') + draw('')));
                """).asDouble();
        System.out.printf(
                "console with 500 endpoints: first drawing %.0f ms, update %.0f ms, filter %.0f ms%n",
                firstMillis, nextMillis, filterMillis);
    }
}
