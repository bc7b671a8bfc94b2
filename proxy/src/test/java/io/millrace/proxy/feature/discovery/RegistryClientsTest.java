package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.http.OutgoingHttp;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class RegistryClientsTest {
    @Test
    void retryAfterHoldsOnlyItsOwnObjectAndForAMinuteAtMost() throws Exception {
        RegistryClients clients = new RegistryClients(new OutgoingHttp());
        try (ScriptedRegistry api = new ScriptedRegistry()) {
            RegistryServer server = new RegistryServer(api.url(), null, null);
            api.reply(429, "{}", "Retry-After", "3600");
            api.reply(200, "{}");
            assertThatThrownBy(() -> clients.callKubernetes(server, "PATCH", "/route", null))
                    .extracting(RegistryClients::retryAfterNanos)
                    .isEqualTo(TimeUnit.MINUTES.toNanos(1));
            assertThatThrownBy(() -> clients.callKubernetes(server, "PATCH", "/route", null))
                    .hasMessageContaining("asked to wait");
            assertThat(clients.callKubernetes(server, "GET", "/lease", null)).isEmpty();
        }
    }
}
