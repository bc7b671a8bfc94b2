package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class PoolIdentitiesTest {

    private static PoolIdentities read(String pools) {
        String text = "listeners: [ { name: l, bind: ':80', protocol: tcp, pool: base } ]\n"
                + "pools: [ { name: base, endpoints: [ '192.0.2.99:80' ] }, " + pools + " ]";
        ConfigReader.Result result = ConfigReader.read("test.yaml", text);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return PoolIdentities.of(((ConfigReader.Valid) result).config());
    }

    /** Each NAME=DIGITS is a pool with the server 192.0.2.N for each digit N. */
    private static PoolIdentities pools(String pools) {
        return read(Arrays.stream(pools.split(" "))
                .map(pool -> pool.split("="))
                .map(pool -> "{ name: %s, endpoints: [ %s ] }"
                        .formatted(pool[0], pool[1].replaceAll("[0-9]", "'192.0.2.$0:80',")))
                .collect(Collectors.joining(", ")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a=1     | b=1     | {a=b}
            a=1     | b=2     | {}
            a=1     | a=1 b=1 | {}
            a=1 b=1 | b=1     | {}
            a=1 b=1 | b=1 c=1 | {a=c}
            a=1 b=1 | c=1 d=1 | {a=c, b=d}
            a=1     | a=2 b=1 | {a=b}
            a=2 b=1 | a=1     | {b=a}
            a=1 b=2 | a=2 b=1 | {}
            a=12    | b=23    | {a=b}
            a=123   | b=1 c=23 | {}
            a=12 b=13 | c=13 d=14 | {b=c, a=d}
            a=1 b=2 | c=12    | {}
            a=12    | b=2345  | {}
            a=12    | a=1 b=2 | {}
            a=12 b=3 | b=13   | {}
            """)
    void aPoolReplacesTheOneWhoseServersItGains(String before, String after, String successors) {
        assertThat(pools(before).successorsIn(pools(after))).hasToString(successors);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            endpoints: [ x:80, y:80 ]            | zones: [ { name: z, endpoints: [ y:80, X.:80 ] } ] | true
            endpoints: [ x:80 ]                  | endpoints: [ { address: x:80, weight: 5 } ]        | true
            endpoints: [ x:80 ]                  | endpoints: [ x:81 ]                                | false
            endpoints: [ x:80, y:80 ]            | endpoints: [ x:80 ]                                | true
            discovery: { srv: _a._tcp.example }  | discovery: { srv: _a._tcp.example }                | true
            discovery: { srv: _a._tcp.example }  | discovery: { srv: _b._tcp.example }                | false
            """)
    void hostNamesAndSourcesCountAsServers(String before, String after, boolean same) {
        assertThat(read("{ name: a, " + before + " }")
                        .successorsIn(read("{ name: b, " + after + " }"))
                        .containsKey("a"))
                .isEqualTo(same);
    }

    @Test
    void theStoredHashKeepsItsForm() {
        assertThat(pools("a=1").servers()).containsEntry("a", "f51eab617877");
    }
}
