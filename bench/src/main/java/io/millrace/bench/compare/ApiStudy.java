package io.millrace.bench.compare;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import io.millrace.bench.compare.host.Proc;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Requests per CPU second of a route with a cached token and a cluster rate limit, beside a plain route of the same
 * node. Both get the same request. The cluster's second node shares the core of the load generator.
 */
@NullMarked
record ApiStudy(String name, String title, Door door) implements Study.OnFresh {
    @Override
    public List<Figure> figures() {
        return List.of(Figure.SHARE_OF_PLAIN, Figure.PER_CPU_SECOND);
    }

    @Override
    public Measured measure(Lab lab, Contender contender) {
        String header = "Authorization: Bearer " + newToken(lab);
        String file = lab.file(contender.name() + "-api-millrace.yaml").toString();
        List<String> command = List.of(((Millrace) contender).tree() + "/bin/millrace", "run", file);
        try (Server server = lab.start(contender, door.group());
                Server second = lab.launch("lb-2", lab.cores().load(), command, Map.of("BENCH_NODE", "2"), Map.of())) {
            String log = lab.file("lb-2.log").toString();
            second.millisUntil(() -> Proc.read(log).contains("listener api"), Duration.ofMillis(100));
            RoutePair routes = new RoutePair(lab, server, door, List.of("-H", header));
            routes.compare(lab.settings().warmupSecondsOf(contender));
            return routes.compare(lab.settings().seconds());
        }
    }

    /** Writes a new public key where the configuration expects it, and returns a token that it verifies. */
    private static String newToken(Lab lab) {
        long expiry = Instant.now().plus(Duration.ofDays(1)).getEpochSecond();
        String subject = UUID.randomUUID().toString();
        Payload claims = new Payload(Map.of("iss", "bench", "aud", "api", "sub", subject, "exp", expiry));
        try {
            RSAKey key = new RSAKeyGenerator(2048).generate();
            Files.writeString(lab.file("jwks.json"), new JWKSet(key.toPublicJWK()).toString());
            JWSObject token = new JWSObject(new JWSHeader(JWSAlgorithm.RS256), claims);
            token.sign(new RSASSASigner(key));
            return token.serialize();
        } catch (IOException | JOSEException e) {
            throw new IllegalStateException("cannot create a token", e);
        }
    }
}
