package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolCookies;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.pool.RoutedPools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.HeldSessions;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Clients of requests that are known by a table: by what, and what answers add to that. */
class SessionBondTest {
    private static final HeadRules RULES = new HeadRules(65_536, 16_384, 100, HeadRules.UnderscoreNames.DROP);

    private final Workers workers = new Workers(1, Transport.NIO, 1, 0);
    private final Worker worker = workers.all().get(0);
    private final HeldSessions sessions = new HeldSessions();
    private final Bond bond = new Bond(worker);

    @AfterEach
    void stopWorkers() {
        workers.close();
    }

    /** A pool of three endpoints that take turns. */
    private Pool pool(String on) {
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: app } ]
                pools:
                  - name: app
                    balance: round-robin
                    affinity: { table: { on: %s } }
                    zones: [ { name: z, endpoints: [ "10.0.0.1:80", "10.0.0.2:80", "10.0.0.3:80" ] } ]
                """.formatted(on);
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("t.yaml", text);
        return RoutedPools.of(Pools.none(1, 3)
                        .next(valid.config().pools(), null, Map.of(), PoolCookies.random(), sessions, Map.of()))
                .named("app");
    }

    private static <H extends Head> H read(H head, String text) {
        byte[] bytes = text.getBytes(US_ASCII);
        System.arraycopy(bytes, 0, head.room(bytes.length), 0, bytes.length);
        head.fed(bytes.length);
        assertThat(head.advance()).as(text).isEqualTo(Progress.COMPLETE);
        return head;
    }

    /** One exchange: which endpoint serves it. */
    private Endpoint exchange(Pool pool, String client, String target, String requestLine, String answerLine) {
        RequestHead request = read(
                new RequestHead(RULES), "GET " + target + " HTTP/1.1\r\nHost: a\r\n" + requestLine + "X: y\r\n\r\n");
        ResponseHead answer =
                read(new ResponseHead(RULES), "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n" + answerLine + "X: y\r\n\r\n");
        InetSocketAddress from = new InetSocketAddress(client, 4000);
        try {
            return worker.loop()
                    .submit(() -> {
                        bond.read(pool, request, Client.of(from, from), worker.nowNanos());
                        Endpoint endpoint = bond.pickOrNull(pool, worker, null, 0, worker.nowNanos());
                        assertThat(bond.answeredOrNull(answer, endpoint, false, worker.nowNanos()))
                                .isNull();
                        bond.end();
                        return endpoint;
                    })
                    .get();
        } catch (InterruptedException | ExecutionException e) {
            throw new AssertionError(e);
        }
    }

    private Endpoint get(Pool pool, String requestLine, String answerLine) {
        return exchange(pool, "192.0.2.7", "/", requestLine, answerLine);
    }

    @Test
    void byItsAddressAClientIsKnownFromItsFirstRequest() {
        Pool pool = pool("source");
        Endpoint own = exchange(pool, "192.0.2.7", "/", "", "");
        assertThat(exchange(pool, "192.0.2.8", "/", "", "")).isNotSameAs(own);
        assertThat(exchange(pool, "192.0.2.7", "/", "", "")).isSameAs(own);
        Endpoint network = exchange(pool, "2001:db8:0:1::1", "/", "", "");
        assertThat(exchange(pool, "2001:db8:0:2::1", "/", "", "")).isNotSameAs(network);
        assertThat(exchange(pool, "2001:db8:0:1:ffff::2", "/", "", "")).isSameAs(network);
    }

    @Test
    void byACookieAClientIsKnownFromTheAnswerThatSetsIt() {
        Pool pool = pool("{ cookie: SID }");
        Endpoint own = get(pool, "", "Set-Cookie: SID=abc; Path=/\r\n");
        assertThat(sessions.table("app").size()).isEqualTo(1);
        assertThat(get(pool, "", "")).isNotSameAs(own);
        assertThat(get(pool, "Cookie: a=1; SID=abc\r\n", "")).isSameAs(own);
        assertThat(get(pool, "Cookie: SID=abd\r\n", "")).isNotSameAs(own);
        assertThat(pool.counters().affinity().kept().sum()).isEqualTo(1);
    }

    @Test
    void aCookieThatNobodyKnowsIsLearnedFromTheRequest() {
        Pool pool = pool("{ cookie: SID }");
        Endpoint own = get(pool, "Cookie: SID=abc\r\n", "");
        assertThat(get(pool, "Cookie: SID=other\r\n", "")).isNotSameAs(own);
        assertThat(get(pool, "Cookie: SID=abc\r\n", "")).isSameAs(own);
    }

    @Test
    void anAnswerThatRenewsTheCookieTakesTheClientAlong() {
        Pool pool = pool("{ cookie: SID }");
        Endpoint own = get(pool, "Cookie: SID=old\r\n", "Set-Cookie: SID=; Max-Age=0\r\nSet-Cookie: SID=new\r\n");
        get(pool, "", "");
        assertThat(get(pool, "Cookie: SID=new\r\n", "Set-Cookie: SID=new\r\n")).isSameAs(own);
        assertThat(sessions.table("app").size()).isEqualTo(2);
        assertThat(pool.counters().affinity().given().sum()).isEqualTo(2);
    }

    @Test
    void aCookieWhoseSessionIsElsewhereFollowsTheAnswerThatSetsIt() {
        Pool pool = pool("{ cookie: SID }");
        Endpoint first = get(pool, "Cookie: SID=abc\r\n", "");
        Endpoint second = get(pool, "", "Set-Cookie: SID=abc\r\n");
        assertThat(second).isNotSameAs(first);
        assertThat(get(pool, "Cookie: SID=abc\r\n", "")).isSameAs(second);
    }

    @Test
    void aHeaderIsLearnedFromRequestsAndAnswers() {
        Pool pool = pool("{ header: X-Session }");
        Endpoint own = get(pool, "", "x-session: abc\r\n");
        get(pool, "", "");
        assertThat(get(pool, "X-SESSION: abc\r\n", "")).isSameAs(own);
        Endpoint other = get(pool, "X-Session: def\r\n", "");
        get(pool, "", "");
        assertThat(get(pool, "X-Session: def\r\n", "")).isSameAs(other);
    }

    @Test
    void aQueryParameterIsLearnedFromRequests() {
        Pool pool = pool("{ query: user }");
        Endpoint own = exchange(pool, "192.0.2.7", "/a?user=bob", "", "");
        exchange(pool, "192.0.2.7", "/a?user=eve", "", "");
        assertThat(exchange(pool, "192.0.2.8", "/b?x=1&user=bob", "", "")).isSameAs(own);
    }

    @Test
    void whatBringsNothingIsSpreadAndLeavesNoSession() {
        Pool pool = pool("{ cookie: SID }");
        assertThat(Set.of(get(pool, "", ""), get(pool, "", ""), get(pool, "Cookie: SID=\r\n", "")))
                .hasSize(3);
        assertThat(sessions.table("app").size()).isZero();
    }
}
