package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.pool.RoutedPools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.net.InetSocketAddress;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BondTest {
    private static final HeadRules RULES = new HeadRules(65_536, 1_024, 100, HeadRules.UnderscoreNames.DROP);

    private static final Client CLIENT =
            Client.of(new InetSocketAddress("192.0.2.7", 4000), new InetSocketAddress("192.0.2.1", 80));

    @AutoClose
    private final Workers workers = new Workers(1, Transport.NIO, 1, 0);

    private final Worker worker = workers.all().get(0);
    private final Bond bond = new Bond(worker);

    private static Pool pool(String keys) {
        return pools(keys).named("app");
    }

    private static Pools pools(String keys) {
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: app } ]
                pools:
                  - name: app
                    affinity: { %s }
                    zones: [ { name: z, endpoints: [ "10.0.0.1:80", "10.0.0.2:80", "10.0.0.3:80" ] } ]
                """.formatted(keys);
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("t.yaml", text);
        return RoutedPools.of(Pools.none(1, 3).next(valid.config().pools(), null, Map.of()));
    }

    private static RequestHead head(String... lines) {
        String text = "GET / HTTP/1.1\r\nHost: a\r\n" + String.join("\r\n", lines) + "\r\nX-Last: z\r\n\r\n";
        byte[] bytes = text.getBytes(US_ASCII);
        RequestHead head = new RequestHead(RULES);
        System.arraycopy(bytes, 0, head.room(bytes.length), 0, bytes.length);
        head.fed(bytes.length);
        assertThat(head.advance()).as(text).isEqualTo(Progress.COMPLETE);
        return head;
    }

    /** The fields that go on to the backend, each as it can be read there. */
    private static String forwarded(RequestHead head) {
        StringBuilder text = new StringBuilder();
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field)) {
                String line = new String(
                        head.bytes(), head.nameStart(field), head.lineEnd(field) - head.nameStart(field), US_ASCII);
                assertThat(line).endsWith("\r\n");
                text.append(line.strip()).append('|');
            }
        }
        return text.toString();
    }

    private void read(Pool pool, RequestHead head) {
        bond.read(pool, head, CLIENT, worker.nowNanos());
    }

    private byte[] cookieOrNull(Endpoint endpoint, boolean overTls) {
        return bond.answeredOrNull(new ResponseHead(RULES), endpoint, overTls, worker.nowNanos());
    }

    private String given(Pool pool, Endpoint endpoint) {
        read(pool, head());
        String value = new String(cookieOrNull(endpoint, false), US_ASCII);
        return value.substring(0, value.indexOf(';'));
    }

    private Endpoint pick(Pool pool, List<Endpoint> tried) {
        return bond.pickOrNull(pool, worker, tried, 0, worker.nowNanos());
    }

    @Test
    void aClientStaysWithTheEndpointThatItWasGiven() {
        Pool pool = pool("cookie: LB");
        for (Endpoint endpoint : pool.endpoints()) {
            String cookie = given(pool, endpoint);
            for (int i = 0; i < 5; i++) {
                read(pool, head("Cookie: " + cookie));
                assertThat(pick(pool, null)).isSameAs(endpoint);
                assertThat(cookieOrNull(endpoint, false)).isNull();
            }
        }
        assertThat(pool.counters().affinity().kept().sum()).isEqualTo(15);
        assertThat(pool.counters().affinity().given().sum()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({
        "'Cookie: LB=$', ''",
        "'Cookie: a=1; LB=$; b=2', 'Cookie: a=1; b=2|'",
        "'Cookie: LB=$; b=2', 'Cookie: b=2|'",
        "'Cookie: LB=$;b=2', 'Cookie: b=2|'",
        "'Cookie: a=1; LB=$', 'Cookie: a=1|'",
        "'Cookie: a=1;LB=$', 'Cookie: a=1|'",
        "'cookie: a=1; LB=$;', 'cookie: a=1;|'",
        "'Cookie: LB=old; LB=$', ''",
        "'Cookie: LB=$; LB=old; c=3', 'Cookie: c=3|'",
        "'Cookie: a=LB=$; LB=$', 'Cookie: a=LB=$|'",
        "'Cookie: LBX=1; XLB=2; LB=$; lb=4; LB', 'Cookie: LBX=1; XLB=2; lb=4; LB|'",
        "'Cookie:   a=\"x\";   LB=$;   b=2  ', 'Cookie:   a=\"x\";   b=2|'",
    })
    void theCookieIsFoundAmongOthersAndBackendsDoNotSeeIt(String line, String left) {
        Pool pool = pool("cookie: LB");
        Endpoint endpoint = pool.endpoints().get(1);
        String token = given(pool, endpoint).substring(3);
        RequestHead head = head(line.replace("$", token));
        read(pool, head);
        assertThat(forwarded(head)).isEqualTo("Host: a|" + left.replace("$", token) + "X-Last: z|");
        assertThat(pick(pool, null)).isSameAs(endpoint);
    }

    @Test
    void ofSeveralFieldsTheFirstThatNamesAnEndpointCountsAndAllAreTakenOut() {
        Pool pool = pool("cookie: LB");
        String one = given(pool, pool.endpoints().get(0));
        String two = given(pool, pool.endpoints().get(1));
        RequestHead head = head("Cookie: LB=none; a=1", "Cookie: " + two, "Cookie: " + one + "; b=2");
        read(pool, head);
        assertThat(forwarded(head)).isEqualTo("Host: a|Cookie: a=1|Cookie: b=2|X-Last: z|");
        assertThat(pick(pool, null)).isSameAs(pool.endpoints().get(1));
        assertThat(pool.counters().affinity().ignored().sum()).isZero();
    }

    @Test
    void theCookieOfAnotherSecretIsIgnoredCountedAndReplaced() {
        Pool pool = pool("cookie: LB");
        Pool foreign = pool("cookie: LB");
        read(pool, head("Cookie: " + given(foreign, foreign.endpoints().get(0))));
        Endpoint picked = pick(pool, null);
        assertThat(picked).isNotNull();
        assertThat(cookieOrNull(picked, false)).isNotNull();
        assertThat(pool.counters().affinity().ignored().sum()).isEqualTo(1);
    }

    @Test
    void anyBytesInPlaceOfATokenAreIgnoredAndTakenOut() {
        Pool pool = pool("cookie: LB");
        SplittableRandom random = new SplittableRandom(17);
        for (int round = 0; round < 2000; round++) {
            String value = IntStream.range(0, random.nextInt(40))
                    .mapToObj(any -> String.valueOf((char) (0x21 + random.nextInt(0x5e))))
                    .collect(Collectors.joining())
                    .replace(';', ':');
            RequestHead head = head("Cookie: a=1; LB=" + value + "; b=2");
            read(pool, head);
            assertThat(forwarded(head))
                    .as("round %d of seed 17", round)
                    .isEqualTo("Host: a|Cookie: a=1; b=2|X-Last: z|");
            Endpoint picked = pick(pool, null);
            assertThat(cookieOrNull(picked, false)).isNotNull();
        }
        assertThat(pool.counters().affinity().ignored().sum()).isEqualTo(2000);
        assertThat(pool.counters().affinity().kept().sum()).isZero();
    }

    @Test
    void aClientWhoseEndpointCannotBeUsedGetsAnotherOneForGood() {
        Pool pool = pool("cookie: LB");
        String cookie = given(pool, pool.endpoints().get(2));
        pool.route(new Routing(Mode.NORMAL, List.of(new Lane(0, 1, new int[] {0, 1}, new int[] {1, 1}))));
        read(pool, head("Cookie: " + cookie));
        Endpoint other = pick(pool, null);
        assertThat(other).isNotSameAs(pool.endpoints().get(2));
        assertThat(new String(cookieOrNull(other, false), US_ASCII)).startsWith(given(pool, other));
        assertThat(pool.counters().affinity().unusable().sum()).isEqualTo(1);
    }

    @Test
    void aClientStaysWithAnEndpointThatGetsNobodyNew() {
        Pool pool = pool("cookie: LB");
        String cookie = given(pool, pool.endpoints().get(2));
        BitSet keepers = new BitSet();
        keepers.set(0, 3);
        List<Lane> lanes = List.of(new Lane(0, 1, new int[] {0, 1}, new int[] {1, 1}));
        pool.route(new Routing(Mode.NORMAL, lanes, keepers));
        read(pool, head("Cookie: " + cookie));
        assertThat(pick(pool, null)).isSameAs(pool.endpoints().get(2));
    }

    @Test
    void anEndpointThatRefusedIsLeftAndLeftOut() {
        Pool pool = pool("cookie: LB");
        Endpoint own = pool.endpoints().get(0);
        String cookie = given(pool, own);
        read(pool, head("Cookie: " + cookie));
        assertThat(pick(pool, null)).isSameAs(own);
        assertThat(pick(pool, List.of(own))).isNotSameAs(own).isNotNull();
        own.passOver().failed(worker.nowNanos());
        read(pool, head("Cookie: " + cookie));
        assertThat(pick(pool, null)).isNotSameAs(own).isNotNull();
    }

    @Test
    void aRequestFailsWhereItMayNotGoElsewhere() {
        Pool pool = pool("cookie: LB, on-down: fail");
        Endpoint own = pool.endpoints().get(0);
        String cookie = given(pool, own);
        read(pool, head("Cookie: " + cookie));
        assertThat(pick(pool, null)).isSameAs(own);
        assertThat(pick(pool, List.of(own))).isNull();
        pool.route(new Routing(Mode.NORMAL, List.of(new Lane(0, 1, new int[] {1, 2}, new int[] {1, 1}))));
        read(pool, head("Cookie: " + cookie));
        assertThat(pick(pool, null)).isNull();
        read(pool, head());
        assertThat(pick(pool, null)).as("of a client without an endpoint").isNotNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "cookie: LB | LB=$; Path=/; HttpOnly; SameSite=Lax",
                "cookie: { name: LB, secure: always, same-site: none } | LB=$; Path=/; HttpOnly; SameSite=None; Secure",
                "cookie: { name: LB, secure: never, same-site: strict, http-only: false } | LB=$; Path=/; SameSite=Strict",
                "cookie: { name: __a, path: /x, domain: a.example, max-age: 2h } | __a=$; Path=/x; Domain=a.example; Max-Age=7200; HttpOnly; SameSite=Lax",
            })
    void theCookieSaysWhatTheConfigurationSays(String keys, String expected) {
        Pool pool = pool(keys);
        read(pool, head());
        String overTcp = new String(cookieOrNull(pool.endpoints().get(0), false), US_ASCII);
        assertThat(overTcp.replaceFirst("=[A-Za-z0-9_-]{22}", "=\\$")).isEqualTo(expected);
        String overTls = new String(cookieOrNull(pool.endpoints().get(0), true), US_ASCII);
        assertThat(overTls).isEqualTo(overTcp + (keys.contains("secure") ? "" : "; Secure"));
    }

    @Test
    void aPoolWithoutAffinityLeavesCookiesAlone() {
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: app } ]
                pools: [ { name: app, zones: [ { name: z, endpoints: [ "10.0.0.1:80" ] } ] } ]
                """;
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("t.yaml", text);
        Pool pool = RoutedPools.of(Pools.none(1, 3).next(valid.config().pools(), null, Map.of()))
                .named("app");
        RequestHead head = head("Cookie: LB=x");
        read(pool, head);
        assertThat(forwarded(head)).isEqualTo("Host: a|Cookie: LB=x|X-Last: z|");
        assertThat(pick(pool, null)).isNotNull();
        assertThat(cookieOrNull(pool.endpoints().get(0), true)).isNull();
    }

    @Test
    void aReloadKeepsClientsWithTheirEndpoints() {
        Pools pools = pools("cookie: LB");
        String cookie = given(pools.named("app"), pools.named("app").endpoints().get(1));
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: app } ]
                pools:
                  - name: app
                    affinity: { cookie: LB }
                    zones: [ { name: y, endpoints: [ "10.0.0.9:80", "10.0.0.2:80" ] } ]
                """;
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("t.yaml", text);
        Pool pool = RoutedPools.of(pools.next(valid.config().pools(), null, Map.of()))
                .named("app");
        read(pool, head("Cookie: " + cookie));
        assertThat(pick(pool, null).identity().hostAndPort()).isEqualTo("10.0.0.2:80");
    }
}
