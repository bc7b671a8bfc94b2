package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.CleanState;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code default-ttl} applies to ordinary requests, and to none that may have a credential. */
@ExtendWith(CleanState.class)
final class CacheCredentialsIT {
    private static final String CACHE = "pool: app, cache: { default-ttl: 1m, stale-if-error: 24h }";

    private static boolean hitsWhenRepeated(CachedSite site, String target, String... headers) throws IOException {
        site.get(target, headers);
        return CachedSite.status(site.get(target, headers)).equals("hit");
    }

    @Test
    void aRequestWithAnUnknownHeaderNeitherStoresNorGetsAResponseWithoutALifetime() throws Exception {
        try (CachedSite site = CachedSite.start(CACHE)) {
            for (String name : List.of(
                    "X-Consul-Token",
                    "X-Vault-Token",
                    "Private-Token",
                    "Api-Key",
                    "Sesame",
                    "Sec-Username",
                    "CF-Access-Client-Secret",
                    "X-Forwarded-User",
                    "X-Amzn-Oidc-Data")) {
                site.respond(request -> Answers.ok(request.fields().has(name) ? "secret" : "public"));
                for (int i = 0; i < 2; i++) {
                    assertThat(site.get("/" + name, name + ": 1").text())
                            .as(name)
                            .isEqualTo("secret");
                    assertThat(site.get("/" + name).text()).as(name).isEqualTo("public");
                }
            }
            site.respond("file", CachedSite.FRESH);
            assertThat(hitsWhenRepeated(site, "/signed?sig=1")).isTrue();
            site.respond("file", CachedSite.PUBLIC);
            assertThat(hitsWhenRepeated(site, "/declared?sig=1", "Sesame: 1")).isTrue();
        }
    }

    @Test
    void browsersHitThroughCdnsAndWithTracing() throws Exception {
        try (CachedSite site = CachedSite.start(CACHE)) {
            site.respond("page", "");
            site.get("/");
            for (String names : List.of(
                    "User-Agent Accept Accept-Language Accept-Encoding Referer Origin DNT Priority Sec-GPC",
                    "sec-ch-ua sec-ch-ua-platform Sec-Fetch-Site Sec-Fetch-User Upgrade-Insecure-Requests",
                    "CF-Ray CF-Connecting-IP CF-IPCountry CF-Visitor CDN-Loop X-Forwarded-For X-Forwarded-Proto",
                    "Via X-Amz-Cf-Id CloudFront-Viewer-Country CloudFront-Is-Mobile-Viewer X-Amzn-Trace-Id",
                    "Fastly-Client-IP Fastly-FF X-Varnish X-Timer True-Client-IP Akamai-Origin-Hop X-Azure-Ref",
                    "traceparent tracestate baggage b3 X-B3-TraceId sentry-trace x-datadog-trace-id X-Request-Id")) {
                String[] headers =
                        Stream.of(names.split(" ")).map(name -> name + ": 1").toArray(String[]::new);
                assertThat(CachedSite.status(site.get("/", headers))).as(names).isEqualTo("hit");
            }
        }
    }

    @Test
    void aSignedLinkAlwaysReachesTheBackend() throws Exception {
        try (CachedSite site = CachedSite.start(CACHE)) {
            site.respond("file", "");
            for (String target : List.of(
                    "/?a=1&X-Amz-Signature=1",
                    "/?X-Goog-Signature=1&b",
                    "/?sv=1&sig=1",
                    "/?access_token=1",
                    "/?apiKey=",
                    "/?9fK2xQ7mZp4Lw8Rt1Vb6Nc3",
                    "/a;jsessionid=1",
                    "/?e=1&st=Xk3_9aQzT0-pLm4vB7cRwA",
                    "/?z=9f86d081884c7d659a2feaa0c55ad015")) {
                assertThat(hitsWhenRepeated(site, target)).as(target).isFalse();
            }
            for (String target : List.of(
                    "/token=1",
                    "/?",
                    "/?=&&=",
                    "/?author=me&keyword=token&design=2&page=1234567890",
                    "/?v=9f86d081884c7d659a2feaa0c55ad015",
                    "/?post=top-10-places-of-2026&utm_source=NewsLetter",
                    "/?s=%E4%B8%AD%E6%96%87%E6%90%9C%E7%B4%A2")) {
                assertThat(hitsWhenRepeated(site, target)).as(target).isTrue();
            }
        }
    }

    @Test
    void aRandomTokenIsFoundUnderAnyName() throws Exception {
        try (CachedSite site = CachedSite.start(CACHE)) {
            site.respond("file", "");
            for (int seed = 0; seed < 50; seed++) {
                byte[] token = new byte[32];
                new Random(seed).nextBytes(token);
                String value = seed % 2 == 0
                        ? HexFormat.of().formatHex(token)
                        : URLEncoder.encode(Base64.getEncoder().encodeToString(token), StandardCharsets.UTF_8);
                String target = "/?" + "a=1&".repeat(seed % 3) + "p" + seed + "=" + value + "&b".repeat(seed % 5);
                assertThat(hitsWhenRepeated(site, target)).as("seed %d", seed).isFalse();
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            remove: [ Sesame ], set: { X-Site: "shop %{host}" }    | true
            set: { Sesame: fixed }                                 | true
            remove: [ Sesame ], set: { Other: "%{header.sesame}" } | false
            replace: [ { name: Sesame, regex: "^", to: "a" } ]     | false
            """)
    void anEditHidesACredentialOnlyIfTheBackendDoesNotGetIt(String edits, boolean hits) throws Exception {
        try (CachedSite site = CachedSite.start(CACHE + ", request-headers: { " + edits + " }")) {
            site.respond("page", "");
            assertThat(hitsWhenRepeated(site, "/", "Sesame: 1")).isEqualTo(hits);
        }
    }
}
