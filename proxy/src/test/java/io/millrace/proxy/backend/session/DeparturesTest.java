package io.millrace.proxy.backend.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.sessionsync.key.Mix;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeparturesTest {

    private static final String TABLE = "affinity: { table: { on: source } }, ";

    private static PoolConfig pool(String affinity, String endpoints) {
        return ((ConfigReader.Valid) ConfigReader.read("t.yaml", """
                listeners: [ { name: l, bind: 127.0.0.1:0, protocol: tcp, pool: p } ]
                pools: [ { name: p, %s zones: [ { name: z, endpoints: [ %s ] } ] } ]
                """.formatted(affinity, endpoints)))
                .config()
                .pools()
                .get(0);
    }

    private static PoolConfig at(PoolConfig pool, String address) throws Exception {
        ZoneConfig zone = pool.zones().get(0);
        InetAddress known = InetAddress.getByName(address);
        List<EndpointConfig> endpoints =
                zone.endpoints().stream().map(endpoint -> endpoint.at(known)).toList();
        return pool.with(List.of(zone.with(endpoints)));
    }

    @Test
    void areTheEndpointsThatAreLeftOut() {
        List<PoolConfig> before = List.of(pool(TABLE, "10.0.0.1:80, 10.0.0.2:80, { address: 10.0.0.3:80, weight: 2 }"));
        List<PoolConfig> next = List.of(pool(TABLE, "10.0.0.1:80, { address: 10.0.0.3:80, weight: 0 }"));
        assertThat(Departures.between(before, next)).containsExactly(Mix.endpoint("p", "10.0.0.2:80"));
        assertThat(Departures.between(next, before)).isEmpty();
    }

    @Test
    void areNoneWhereNoTableIs() {
        List<PoolConfig> before = List.of(pool(TABLE, "10.0.0.1:80, 10.0.0.2:80"));
        assertThat(Departures.between(before, List.of(pool("", "10.0.0.1:80")))).isEmpty();
        assertThat(Departures.between(before, List.of())).isEmpty();
    }

    @Test
    void areNotWhatAHostNameStandsForElsewhere() throws Exception {
        PoolConfig named = pool(TABLE, "backend.example:80");
        List<PoolConfig> before = List.of(at(named, "10.0.0.1"));
        assertThat(Departures.between(before, List.of(at(named, "10.0.0.2")))).isEmpty();
        assertThat(Departures.between(before, List.of(named))).isEmpty();
        assertThat(Departures.between(before, List.of(pool(TABLE, "10.0.0.1:80"))))
                .isEmpty();
        assertThat(Departures.between(before, List.of(pool(TABLE, "10.0.0.2:80"))))
                .containsExactly(Mix.endpoint("p", "10.0.0.1:80"));
    }
}
