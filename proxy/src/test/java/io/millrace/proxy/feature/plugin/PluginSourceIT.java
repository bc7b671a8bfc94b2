package io.millrace.proxy.feature.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.plugin.Endpoint;
import io.millrace.plugin.EndpointSource;
import io.millrace.plugin.EndpointSourceFactory;
import io.millrace.plugin.PluginContext;
import io.millrace.proxy.Millrace;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ExpectedLog("source inventory failed|pool found")
final class PluginSourceIT extends PluginFixture implements EndpointSourceFactory {
    private volatile EndpointSource source =
            () -> List.of(Endpoint.of(backend.address()).withZone("east"));

    @Override
    public String name() {
        return "inventory";
    }

    @Override
    public EndpointSource create(PluginContext context) {
        context.string("service");
        return () -> source.endpoints();
    }

    private void startFor(String service) throws IOException {
        String pool =
                "  - { name: found, health-check: off, discovery: { plugin: { name: inventory, interval: 100ms, timeout: 1s, settings: { service: "
                        + service + " } } } }\n";
        millrace = Millrace.builder()
                .source(this)
                .file(write(config("pool: found").replace("workers", "state-dir: state, workers") + pool))
                .start();
    }

    @Test
    @Tag("lab")
    void thePoolKeepsItsEndpointsUntilTheSourceReturns() throws IOException {
        startFor("shop");
        source = () -> new CompletableFuture<List<Endpoint>>().get();
        Await.until("a timeout", () -> failures("timeout") > 0);
        source = () -> List.of(Endpoint.of("no port"));
        Await.until("the refusal", () -> admin("GET /status").contains("invalid endpoint"));
        assertThat(get("/").status()).isEqualTo(200);

        source = () -> List.of(Endpoint.of(backend.address()).withZone("west"));
        Await.until("the new zone", () -> admin("GET /pools/found").contains("west"));
    }

    @Test
    void aRestartUsesOnlyTheStoredSetOfTheSameSettings() throws IOException {
        startFor("shop");
        millrace.close();
        source = () -> {
            throw new IOException("down");
        };

        startFor("shop");
        assertThat(get("/").status()).isEqualTo(200);
        millrace.close();
        startFor("billing");
        assertThat(admin("GET /pools/found")).contains("found").doesNotContain(backend.address());
    }
}
