package io.millrace.proxy.config.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolConfig;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OverloadSpecTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            http, pool: p, priority: low                    | on                                                   | backup  |
            http, priority: low, routes: [ { pool: p } ]    | { spill: true }                                      | backup  |
            http, pool: p, priority: low                    | off                                                  | backup  | priority has no effect
            http, routes: [ { pool: p, priority: high } ]   | off                                                  | backup  | priority has no effect
            http, pool: p                                   | { spill: true }                                      | primary | without a second tier
            http, pool: p                                   | { spill: true }, failover: { overprovisioning: off } | backup  | two tiers at once
            tcp, pool: p                                    | on                                                   | backup  | nothing is shed
            tcp, pool: p                                    | on, health-check: { type: tcp }                      | backup  |
            udp, pool: p                                    | on, health-check: { type: tcp }                      | backup  | nothing is shed
            """)
    void warnsOfWhatHasNoEffect(String listener, String overload, String role, String warning) {
        assertThat(read(listener, overload, role).warnings())
                .hasSize(warning == null ? 0 : 1)
                .allMatch(each -> each.toString().contains(warning));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            on                                              | true
            { spill: false }                                | false
            on, failover: { overprovisioning: off }         | false
            on, failover: { failback: manual }              | false
            on, balance: maglev                             | false
            { spill: true }, failover: { failback: manual } | true
            { spill: true }, balance: maglev                | true
            """)
    void spillsUnlessThatWouldReachAStandbyOrGiveUpAHash(String overload, boolean spills) {
        PoolConfig pool =
                read("http, pool: p", overload, "backup").config().pools().getFirst();
        assertThat(pool.connections().overload().spill()).isEqualTo(spills);
    }

    private static ConfigReader.Valid read(String listener, String overload, String role) {
        return (ConfigReader.Valid) ConfigReader.read("lb.yaml", """
                listeners: [ { name: web, bind: ":8080", protocol: %s } ]
                pools:
                  - { name: p, overload: %s,
                      zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] }, { name: b, role: %s, endpoints: [ 10.0.1.1:80 ] } ] }
                """.formatted(listener, overload, role));
    }
}
