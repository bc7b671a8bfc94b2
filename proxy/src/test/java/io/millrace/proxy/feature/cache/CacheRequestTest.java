package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which requests may share a stored response. */
final class CacheRequestTest {
    private static final Config CONFIG = Samples.valid("""
            pools: [ { name: p, endpoints: 127.0.0.1:1 } ]
            listeners:
              - { name: l, bind: 80, protocol: http,
                  routes: [ { pool: p, request-headers: { set: { X-Derived: "%{header.Referer}" } } } ] }
            """, Map.of()).config();
    private static final Pool POOL =
            Pools.none(1, 3).next(CONFIG.pools(), null, Map.of()).named("p");
    private static final RouteCache ROUTE = new RouteCache(
            "r",
            CacheConfig.OFF,
            null,
            List.copyOf(CONFIG.listeners().get(0).routes().get(0).policies().all()),
            new PolicyScope(),
            FilePresence.BLOCKING);
    private static final InetSocketAddress ADDRESS = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

    private record Sent(CacheRequest facts, RequestHead head, int credentialsHash) {}

    /** Each word is a target, a header, an edit that adds a header (+), or a circumstance. */
    private static Sent sent(String description) {
        List<String> words = List.of(description.split(" ", -1));
        RequestHead received = RequestHeads.of(
                "GET "
                        + words.stream()
                                .filter(word -> word.contains("/"))
                                .findFirst()
                                .orElse("/"),
                "a",
                words.stream().filter(word -> word.matches("[A-Z].*")).toArray(String[]::new));
        Client client = Client.of(ADDRESS, ADDRESS);
        if (words.contains("tls") || words.contains("mtls")) {
            client = client.secured(
                    new TlsFacts("", "", null, null, null, new byte[0], words.contains("mtls"), null, null, null));
        }
        Request request = new Request(null, null);
        request.begin(null, received, client, words.contains("trusted"), null);
        RequestHead head = received.copy();
        for (String word : words) {
            if (word.startsWith("+")) {
                head.add(HeaderName.of(word.substring(1)), "1");
            } else if (word.equals("logged-in")) {
                request.markAuthenticated();
            } else if (word.equals("rewritten-host")) {
                head.rewriteHost(new byte[] {'b'}, 1);
            } else if (word.equals("rewritten-path")) {
                head.rewriteTarget(new byte[] {'/', 'b'}, 2, 2);
            }
        }
        String cookiePrefix = words.stream()
                .filter(word -> word.startsWith("sticky"))
                .findFirst()
                .orElse("");
        CacheRequest facts = CacheRequest.of(request, head, cookiePrefix, ROUTE, POOL);
        return new Sent(facts, head, facts.credentialsHash(request));
    }

    @ParameterizedTest
    @CsvSource({
        "tls Accept:a, ANONYMOUS",
        "+X-Fixed, ANONYMOUS",
        "X_Dropped:1, ANONYMOUS",
        "/?token=1, URL_PARAMETER",
        "Sesame:1 Accept:a, UNKNOWN_HEADER",
        "+X-Derived, UNKNOWN_HEADER",
        "Cookie:a Accept:a, COOKIE",
        "Authorization:a, AUTHENTICATED",
        "X-Api-Key:a Accept:a, AUTHENTICATED",
        "trusted Client-Cert:a, AUTHENTICATED",
        "mtls, AUTHENTICATED",
        "logged-in, AUTHENTICATED"
    })
    void findsWhatIdentifiesTheUser(String request, CacheRequest.Identity expected) {
        assertThat(sent(request).facts().identity()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "/, false, -1, true", "Cookie:a, true, 0, false", "Cookie:a, false, 1, true",
        "logged-in, false, 1, false", "logged-in, true, 0, false", "logged-in, true, 1, true"
    })
    void aKnownUserSharesOnlyWhatTheBackendPermits(String request, boolean isPublic, long lifetime, boolean shares) {
        assertThat(sent(request).facts().shares(new Freshness(true, isPublic, lifetime, 0, 0, 0, 0)))
                .isEqualTo(shares);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''     | / | http://a | true
            ''     | /a | /b | false
            ''     | / | http://b/ | false
            ''     | / | tls | false
            ''     | / | rewritten-host | false
            ''     | / | rewritten-path | false
            ''     | / | X-Original-URL:b | false
            ''     | / | trusted X-Original-Prefix:b | false
            ''     | trusted CF-Visitor:http | trusted CF-Visitor:https | false
            ''     | trusted X-Real-IP:a | trusted X-Real-IP:b | true
            ''     | X-Forwarded-Port:1 | X-Forwarded-Prefix:1 | false
            ''     | / | X-Forwarded-Host:b Forwarded:host=b | true
            ''     | / | +X-Forwarded-Host | false
            ''     | / | trusted X-Forwarded-Host:b | false
            ''     | / | trusted Forwarded:host=b | false
            ''     | trusted Forwarded:for=a | trusted Forwarded:for=b | true
            A, X-B | A:1 X-B:1 C:1 | sticky A:1 X-B:1 C:2 | true
            A, X-B | A:1 X-B:1 | A:1 X-B:2 | false
            A, X-B | A:1 X-B:1 | A:2 X-B:1 | false
            X-B    | X-B:1 | X.B:1 | false
            X-B    | X~B:1 | X.B:1 | false
            Cookie | sticky-1 Cookie:a | sticky-2 Cookie:a | false
            Cookie | sticky-1 Cookie:a | sticky-1 Cookie:a | true
            Cookie | Cookie:a | sticky Cookie:a | false
            """)
    void aResponseFitsOnlyRequestsThatTheBackendTreatsAlike(String vary, String first, String second, boolean fits) {
        Sent one = sent(first);
        Sent other = sent(second);
        List<HeaderName> names = Variant.parseVary(vary);
        Variant stored = Variant.of(one.facts(), names, one.head());
        boolean sameUrl = one.facts().url().equals(other.facts().url());

        assertThat(sameUrl && stored.fits(other.facts(), other.head())).isEqualTo(fits);
        assertThat(sameUrl && Variant.of(other.facts(), names, other.head()).replaces(stored))
                .isEqualTo(fits);
    }

    @Test
    void someVaryHeadersMatchNoOtherRequest() {
        assertThat(Variant.parseVary("a, *")).isNull();
        assertThat(Variant.parseVary("X-Forwarded-For")).isNull();
        assertThat(Variant.parseVary("a,".repeat(17))).isNull();
        assertThat(Variant.parseVary("a,".repeat(16))).hasSize(16);
    }

    @ParameterizedTest
    @CsvSource({"no-cache, false", "max-age=5, false", "max-age=6, true", "min-fresh=7, true", "min-fresh=8, false"})
    void aClientMayDemandAFresherResponse(String directive, boolean accepts) {
        assertThat(sent("Cache-Control:" + directive)
                        .facts()
                        .accepts(TimeUnit.SECONDS.toNanos(5), TimeUnit.SECONDS.toNanos(7)))
                .isEqualTo(accepts);
    }

    @ParameterizedTest
    @CsvSource({
        "/, Cookie:a, true",
        "/, logged-in, false",
        "Authorization:a Accept:a, Authorization:a Accept:b, true",
        "Authorization:a, Authorization:b, false",
        "X-Api-Key:a, X-Api-Key:b, false",
        "logged-in Cookie:a, logged-in Cookie:b, false"
    })
    void onlyRequestsWithTheSameCredentialsWaitForEachOther(String first, String second, boolean same) {
        assertThat(sent(first).credentialsHash() == sent(second).credentialsHash())
                .isEqualTo(same);
    }
}
