package io.millrace.proxy.config.spec;

import static io.millrace.proxy.config.ConfigReaderTest.lines;
import static io.millrace.proxy.config.ConfigReaderTest.valid;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import org.junit.jupiter.api.Test;

/** A pool that lists {@code endpoints} without zones. */
final class PoolEndpointsTest {
    private static final String LISTENER = "listeners: [ { name: l, bind: 127.0.0.1:80, protocol: http, pool: p } ]\n";

    @Test
    void formOnePrimaryZoneNamedDefault() {
        String endpoints = "endpoints: [ 10.0.0.1:80, { address: 10.0.0.2:80, weight: 2 } ]";

        assertThat(valid(LISTENER + "pools: [ { name: p, " + endpoints + " } ]"))
                .isEqualTo(valid(LISTENER + "pools: [ { name: p, zones: [ { name: default, " + endpoints + " } ] } ]"));
    }

    @Test
    void areCheckedLikeThoseOfAZone() {
        String pools = "pools: [ { name: p, endpoints: [ 10.0.0.1:80, 10.0.0.1:80 ] } ]";

        assertThat(lines(ConfigReader.read("t.yaml", LISTENER + pools)))
                .containsExactly("t.yaml:2:47: pools[0].endpoints[1]: duplicate endpoint \"10.0.0.1:80\""
                        + " (expected: once; first on line 2)");
    }

    @Test
    void areRefusedBesideZones() {
        String pools = "pools: [ { name: p, endpoints: [ a:80 ], zones: [ { name: z, endpoints: [ b:80 ] } ] } ]";

        assertThat(lines(ConfigReader.read("t.yaml", LISTENER + pools)))
                .singleElement()
                .asString()
                .startsWith("t.yaml:2:32: pools[0].endpoints: endpoints beside zones");
    }
}
