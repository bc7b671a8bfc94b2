package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.cache.CachedSite.Held;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fetch whose endpoint leaves the pool and then fails, with no other endpoint that works. */
final class CacheDiscoveryIT {
    private static final String CONFIG = """
            listeners:
              - name: web
                bind: "127.0.0.1:0"
                protocol: http
                pool: app
                cache: on
                access-log: { to: "%s", format: "%%{status} %%{endpoint} %%{tier}" }
            pools: [ { name: app, discovery: { file: "%s" }, connect-retry: off } ]
            """;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"ready", "maintenance"})
    void theClientGets503AndTheLogNamesTheLastAttempt(String stateOfNewEndpoint) throws Exception {
        Path log = directory.resolve("access.log");
        String dead = "127.0.0.1:" + ReservedPort.next();
        String lastAttempt;
        try (CachedSite site = CachedSite.start("pool: app, access-log: off")) {
            lastAttempt = stateOfNewEndpoint.equals("ready") ? dead + " 0" : site.backend.address() + " 1";
            Path endpoints = list(1, site.backend.address(), "ready");
            site.reload(CONFIG.formatted(log, endpoints));
            awaitEndpoint(site, site.backend.address());
            site.hold();
            try (RawClient client = site.begin("/")) {
                Held fetch = site.nextHeld();
                list(0, dead, stateOfNewEndpoint);
                awaitEndpoint(site, dead);

                site.backend.refuse();
                fetch.connection().reset();

                assertThat(client.response("GET").status()).isEqualTo(503);
            }
        }
        assertThat(Files.readAllLines(log)).containsExactly("503 " + lastAttempt);
    }

    private Path list(int tier, String address, String state) throws IOException {
        String text = "zones: [ { name: a, tier: %d, endpoints: [ { address: '%s', state: %s } ] } ]"
                .formatted(tier, address, state);
        Path next = Files.writeString(directory.resolve("next"), text);
        return Files.move(next, directory.resolve("app.yaml"), StandardCopyOption.ATOMIC_MOVE);
    }

    private static void awaitEndpoint(CachedSite site, String address) {
        Await.until(
                address + " in the pool",
                () -> site.node.node().inForce().pools().get(0).endpoints().stream()
                        .anyMatch(each -> each.identity().hostAndPort().equals(address)));
    }
}
