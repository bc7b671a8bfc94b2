package io.millrace.proxy.feature.policy.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.util.Base64URL;
import io.millrace.bench.Contention;
import io.millrace.healthcheck.http.OutgoingHttp;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/** Finds a verified token in the cache. Each thread has its own tokens. */
@NullMarked
public class TokenContentionBenchmark extends Contention {

    private static final int TOKENS = 256;
    private static final String SECRET = "0123456789abcdef".repeat(2);

    private final TokenChecks checks = new TokenChecks(Runnable::run, InstantSource.system(), 1 << 30);
    private final List<TokenBytes> tokens = new ArrayList<>();
    private @Nullable WatchedKeys keys;

    @Setup
    public void verifyTokens() throws IOException, JOSEException {
        Path file = Files.createTempFile("millrace-keys-", ".json");
        file.toFile().deleteOnExit();
        Files.writeString(file, "{\"keys\":[{\"kty\":\"oct\",\"k\":\"" + Base64URL.encode(SECRET) + "\"}]}");
        KeySource source =
                new KeySource(new KeyLocation.File(file, KeyParser.file(file)), List.of(), Duration.ofHours(1));
        keys = new WatchedKeys(source, null, new OutgoingHttp(), System::nanoTime, download -> {});
        TokenRules rules = new TokenRules(List.of("me"), List.of("shop"), List.of(), List.of(), 0);
        for (int user = 0; user < TOKENS * MAX_THREADS; user++) {
            Map<String, Object> claims = Map.of("iss", "me", "aud", "shop", "sub", "u" + user, "exp", 1L << 32);
            JWSObject signed = new JWSObject(new JWSHeader(JWSAlgorithm.HS256), new Payload(claims));
            signed.sign(new MACSigner(SECRET));
            byte[] text = signed.serialize().getBytes(StandardCharsets.US_ASCII);
            tokens.add(new TokenBytes().pointAt(text, 0, text.length));
            checks.check(tokens.get(user), keys, rules, 0).join();
        }
    }

    @TearDown
    public void closeKeys() {
        Objects.requireNonNull(keys).close();
    }

    @Override
    protected long operate(int thread, long count) {
        TokenBytes token = tokens.get(thread * TOKENS + (int) (count % TOKENS));
        return Objects.requireNonNull(checks.cached(token, Objects.requireNonNull(keys)))
                .keepUntilMillis();
    }
}
