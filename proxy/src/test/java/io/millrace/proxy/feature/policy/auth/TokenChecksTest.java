package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Signatures, the cache and the queue, with hand-moved clocks and keys from a file. */
final class TokenChecksTest {
    private static final TokenRules RULES =
            new TokenRules(List.of("me"), List.of("shop"), List.of(), List.of(), 30_000);
    private static final TestSigner RSA = TestSigner.of("RS256", "r");
    private static final TestSigner HMAC = TestSigner.of("HS256", "h");
    private static final String VALID = TestSigner.claims("");

    @TempDir
    private Path directory;

    private final AtomicLong millis = new AtomicLong(1_000_000);
    private final AtomicLong nanos = new AtomicLong();
    private final InstantSource clock = () -> Instant.ofEpochMilli(millis.get());
    private TokenChecks checks = new TokenChecks(Runnable::run, clock, 1 << 20);
    private WatchedKeys keys;

    @AfterEach
    void stop() {
        keys.close();
    }

    private void write(String text) throws IOException {
        Files.writeString(directory.resolve("keys"), text);
    }

    private void watch(String text) throws IOException {
        write(text);
        Path file = directory.resolve("keys");
        KeyLocation location = new KeyLocation.File(file, KeyParser.file(file));
        keys = new WatchedKeys(
                new KeySource(location, List.of(), Duration.ofHours(1)),
                null,
                new OutgoingHttp(),
                nanos::get,
                download -> {});
    }

    private static TokenBytes bytes(String token) {
        return new TokenBytes().pointAt(("..." + token).getBytes(ISO_8859_1), 3, token.length() + 3);
    }

    private TokenChecks.Result check(String token) {
        return checks.check(bytes(token), keys, RULES, 1).join();
    }

    private void assertValid(String token) {
        assertThat(check(token)).isInstanceOf(TokenChecks.Verified.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256", "HS384",
                "HS512", "EdDSA", "Ed25519"
            })
    void verifiesEachAlgorithm(String algorithm) throws IOException {
        TestSigner signer = TestSigner.of(algorithm, "k");
        watch(TestSigner.jwks(signer));
        String token = signer.token(VALID);
        assertValid(token);

        String[] parts = token.split("\\.", -1);
        assertThat(check(parts[0] + "." + TestSigner.part(TestSigner.claims("'sub':'root'")) + "." + parts[2]))
                .isEqualTo(TokenRefusal.SIGNATURE);
        for (String zeros : List.of("AA", "A".repeat(parts[2].length()))) {
            assertThat(check(parts[0] + "." + parts[1] + "." + zeros)).isEqualTo(TokenRefusal.SIGNATURE);
        }
    }

    @Test
    void aPemFileHoldsPublicKeysAndCertificatesButTheirCasSignNothing() throws Exception {
        TestSigner ec = TestSigner.of("ES384", "any");
        TestSigner ed = TestSigner.of("EdDSA", "any");
        X509Bundle leaf = Certificates.ecdsa("id.test");
        X509Bundle ca = Certificates.authority();
        watch(RSA.pem() + ec.pem() + ed.pem() + leaf.getCertificatePEM() + ca.getCertificatePEM());

        List.of(RSA, ec, ed, new TestSigner("ES256", "any", leaf.getKeyPair()))
                .forEach(signer -> assertValid(signer.token(VALID)));
        assertValid(RSA.token("{'alg':'RS256'}", VALID));
        assertThat(keys.current().size()).isEqualTo(4);
    }

    @Test
    void refusesAnAlgorithmThatDoesNotFitTheKey() throws IOException {
        watch("{\"keys\":[" + RSA.jwk().replace("{", "{\"alg\":\"RS256\",") + "]}");
        String input = TestSigner.part("{'alg':'HS256','kid':'r'}") + "." + TestSigner.part(VALID);

        assertThat(check(input + "."
                        + TestSigner.mac("HS256", RSA.pair().getPublic().getEncoded(), input)))
                .isEqualTo(TokenRefusal.ALGORITHM);
        assertThat(check(TestSigner.of("PS256", "r").token(VALID))).isEqualTo(TokenRefusal.ALGORITHM);
        assertThat(check(TestSigner.of("ES256", "r").token(VALID))).isEqualTo(TokenRefusal.ALGORITHM);
        assertThat(checks.signatures().sum()).isZero();
    }

    @Test
    void skipsKeysThatAreWeakUnknownOrNotForSignatures() throws IOException {
        String weak = new TestSigner("RS256", "w", TestSigner.generate("RSA", 1024)).jwk();
        String others = String.join(
                ",",
                weak,
                RSA.jwk().replace("{", "{\"use\":\"enc\","),
                "{\"kty\":\"new\"}",
                "null",
                "7",
                "{\"kty\":\"RSA\"}",
                "{\"kty\":\"oct\",\"k\":\"c2hvcnQ\"}",
                "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"AA\"}");
        String text = "{\"keys\":[" + others + "," + HMAC.jwk() + "]}";
        watch(text);

        assertThat(keys.current().size()).isOne();
        assertThat(KeyParser.published(text).size()).isZero();
    }

    @Test
    void refusesUnsignedAndMalformedTokens() throws IOException {
        watch(RSA.jwk());
        String good = RSA.token(VALID);
        String unsigned = TestSigner.part("{'alg':'none'}") + "." + TestSigner.part(VALID) + ".";
        String otherSpelling = good.substring(0, good.length() - 1) + (char) (good.charAt(good.length() - 1) + 1);
        List<String> tokens = List.of(
                unsigned,
                unsigned + "AAAA",
                "a.b.c",
                "..",
                good + "=",
                good + ".a.b",
                otherSpelling,
                RSA.token("null", VALID),
                RSA.token("[]"),
                RSA.token("null"),
                RSA.token(TestSigner.claims("'exp':1")),
                RSA.token(TestSigner.claims("'a':" + "[".repeat(5000) + "]".repeat(5000))),
                RSA.token("{'alg':'RS256','crit':['x'],'x':1}", VALID),
                RSA.token("{'alg':'RS256','b64':false}", VALID));

        assertThat(tokens.stream().map(this::check)).containsOnly(TokenRefusal.MALFORMED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'aud':'shop','exp':2000}                         | ISSUER
            {'iss':['me'],'aud':'shop','exp':2000}            | ISSUER
            {'iss':'me','exp':2000}                           | AUDIENCE
            {'iss':'me','aud':['shops','a,shop'],'exp':2000}  | AUDIENCE
            {'iss':'me','aud':['a','shop']}                   | EXPIRED
            {'iss':'me','aud':'shop','exp':'2000'}            | EXPIRED
            {'iss':'me','aud':'shop','exp':970}               | EXPIRED
            {'iss':'me','aud':'shop','exp':-1e300}            | EXPIRED
            {'iss':'me','aud':'shop','exp':2000,'nbf':1030.5} | EARLY
            {'iss':'me','aud':'shop','exp':2000,'nbf':'0'}    | EARLY
            """)
    void refusesInvalidClaimsBeforeTheSignatureIsChecked(String claims, TokenRefusal refusal) throws IOException {
        watch(HMAC.jwk());

        assertThat(check(HMAC.token(claims))).isEqualTo(refusal);
        assertThat(checks.signatures().sum()).isZero();
    }

    @Test
    void aCachedTokenExpiresAfterTheLeeway() throws IOException {
        watch(HMAC.jwk());
        assertValid(HMAC.token("{'iss':'me','aud':'shop','exp':1e300}"));
        String token = HMAC.token("{'iss':'me','aud':'shop','exp':2000,'nbf':1030}");
        assertValid(token);
        Claims cached = checks.cached(bytes(token), keys).claims();

        assertThat(RULES.refusal(cached, 2_029_999)).isNull();
        assertThat(RULES.refusal(cached, 2_030_000)).isEqualTo(TokenRefusal.EXPIRED);
        millis.set(2_030_000);
        assertThat(check(token)).isEqualTo(TokenRefusal.EXPIRED);
    }

    @Test
    void keysThatArrivedDuringACheckDoNotUseUpTheNextRead() throws IOException {
        watch(HMAC.jwk());

        assertThat(keys.demand(KeySet.EMPTY)).isCompleted();

        write(RSA.jwk());
        assertValid(RSA.token(VALID));
    }

    @Test
    void anUnknownKeyCausesAReadAtALimitedRate() throws IOException {
        watch(HMAC.jwk());
        write(TestSigner.jwks(HMAC, RSA));
        assertValid(RSA.token(VALID));

        TestSigner third = TestSigner.of("ES256", "third");
        write(TestSigner.jwks(HMAC, third));
        nanos.addAndGet(WatchedKeys.DEMAND_INTERVAL_NANOS - 1);
        assertThat(check(third.token(VALID))).isEqualTo(TokenRefusal.UNKNOWN_KEY);
        assertThat(checks.cached(bytes(RSA.token(VALID)), keys)).isNotNull();

        nanos.incrementAndGet();
        assertValid(third.token(VALID));
        assertThat(checks.cached(bytes(RSA.token(VALID)), keys)).isNull();
    }

    @Test
    void aReplacedKeyWithoutAnIdIsAlsoReadAtOnce() throws IOException {
        TestSigner next = TestSigner.of("ES256", "k");
        watch(TestSigner.of("ES256", "k").pem());
        write(next.pem());

        assertValid(next.token(VALID));
        assertThat(check(TestSigner.of("ES256", "k").token(VALID))).isEqualTo(TokenRefusal.SIGNATURE);
    }

    @Test
    void aCachedTokenCostsNoAllocation() throws IOException {
        watch(RSA.jwk());
        String token = RSA.token(TestSigner.claims("'scope':'read','roles':['a']"));
        assertValid(token);
        TokenRules rules = new TokenRules(
                List.of("me"),
                List.of("shop"),
                List.of(new TokenRules.Required("roles", List.of("a"))),
                List.of("read"),
                0);
        byte[] head = token.getBytes(ISO_8859_1);
        TokenBytes probe = new TokenBytes();
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

        int admitted = 0;
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 100_000; i++) {
            Claims claims =
                    checks.cached(probe.pointAt(head, 0, head.length), keys).claims();
            admitted += rules.refusal(claims, 0) == null ? 1 : 0;
        }
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;

        assertThat(admitted).isEqualTo(100_000);
        assertThat(allocated / admitted).isZero();
    }

    @Test
    void badTokensAreNotCachedAndGoodOnesAreBoundedInBytes() throws IOException {
        watch(HMAC.jwk());
        checks = new TokenChecks(Runnable::run, clock, 100_000);
        String good = HMAC.token(VALID);
        assertValid(good);
        for (int i = 0; i < 300; i++) {
            check(good.replace(TestSigner.part(VALID), TestSigner.part(TestSigner.claims("'n':" + i))));
            check(HMAC.token("{'iss':'me','aud':'other','exp':2000,'n':" + i + "}"));
        }
        assertThat(checks.cachedTokens()).isOne();
        assertThat(checks.cached(bytes(good), keys)).isNotNull();

        for (int i = 0; i < 100; i++) {
            assertValid(HMAC.token(TestSigner.claims("'n':'" + i + "x".repeat(5000) + "'")));
        }
        assertThat(checks.cachedTokens()).isBetween(1L, 10L);
    }

    @Test
    void aFloodFromOneAddressLeavesRoomForOthersAndTheQueueIsBounded() throws IOException {
        watch(HMAC.jwk());
        List<Runnable> queued = new ArrayList<>();
        checks = new TokenChecks(queued::add, clock, 1 << 20);
        IntStream.range(0, 2000)
                .forEach(i -> assertThat(
                                checks.check(bytes("a" + i), keys, RULES, 1).isDone())
                        .isEqualTo(i >= TokenChecks.MAX_PENDING / 2));

        CompletableFuture<TokenChecks.Result> other = checks.check(bytes(HMAC.token(VALID)), keys, RULES, 2);
        assertThat(checks.check(bytes(HMAC.token(VALID)), keys, RULES, 3)).isSameAs(other);
        for (int i = 0; i < 2000; i++) {
            var unused = checks.check(bytes("b" + i), keys, RULES, 10 + i);
        }
        assertThat(queued).hasSize(TokenChecks.MAX_PENDING);
        assertThat(checks.check(bytes("c"), keys, RULES, 4)).isCompletedWithValue(TokenRefusal.OVERLOADED);

        queued.subList(0, 2).forEach(Runnable::run);
        assertThat(other.getNow(null)).as("it overtakes the flood").isInstanceOf(TokenChecks.Verified.class);
        queued.subList(2, queued.size()).forEach(Runnable::run);
        assertThat(checks.check(bytes("c"), keys, RULES, 1)).isNotDone();
    }
}
