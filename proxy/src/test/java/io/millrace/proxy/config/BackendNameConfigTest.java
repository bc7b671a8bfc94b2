package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.IpLiteral;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BackendNameConfigTest {

    @Test
    void keepsAFinalDotForDnsAndDropsItForTls() {
        EndpointConfig endpoint = endpoint(config("{}", "API.Example.com.:443"));
        assertThat(endpoint.hostName()).isEqualTo("api.example.com.");
        assertThat(endpoint.serverName()).isEqualTo("api.example.com");
    }

    @ParameterizedTest
    @CsvSource({"localhost:80, true", "localhost.:80, true", "127.0.0.1:80, false"})
    void tellsLocalhostFromItsAddress(String written, boolean localhost) {
        EndpointConfig endpoint = endpoint(config("{}", written));
        assertThat(IpLiteral.textWithPort(endpoint.address())).isEqualTo("127.0.0.1:80");
        assertThat(endpoint.fallback() != null).isEqualTo(localhost);
    }

    @Test
    void tellsAnEmptySearchListFromThatOfTheSystem() {
        assertThat(config("{}", "api:80").names().search()).isNull();
        assertThat(config("{ search: [] }", "api:80").names().search()).isEmpty();
        Config config = config("{ search: [ a.test, b.test. ], hold-obsolete: 30s }", "api:80");
        assertThat(config.names().search()).containsExactly("a.test", "b.test.");
        assertThat(config.names().holdObsolete()).isEqualTo(Duration.ofSeconds(30));
    }

    private static Config config(String dns, String endpoint) {
        return ConfigReaderTest.valid("""
                dns: %s
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: app } ]
                pools: [ { name: app, tls: {}, endpoints: [ "%s" ] } ]
                """.formatted(dns, endpoint));
    }

    private static EndpointConfig endpoint(Config config) {
        return config.pools().get(0).zones().get(0).endpoints().get(0);
    }
}
