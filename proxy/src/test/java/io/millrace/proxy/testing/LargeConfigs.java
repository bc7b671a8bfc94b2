package io.millrace.proxy.testing;

import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The parts of large configurations. Their endpoints are on loopback and get no traffic. */
public final class LargeConfigs {

    private LargeConfigs() {}

    /** Two workers, an admin API, the listener {@code web} that responds by itself, and the pool {@code base}. */
    public static String with(String routes, String listeners, String pools) {
        return """
                node: { workers: 2, shutdown-grace: 0s }
                admin: { bind: "127.0.0.1:0" }
                listeners:
                  - name: web
                    protocol: http
                    bind: 127.0.0.1:0
                    timeouts: { client-idle: 10m }
                    routes:
                %s      - { respond: { status: 200, body: ok } }
                %spools:
                  - { name: base, endpoints: [ 127.0.0.1:9 ] }
                %s""".formatted(routes, listeners, pools);
    }

    public static String withPools(int count, int endpoints, String keys) {
        return with("", "", pools("p", count, endpoints, keys));
    }

    /** Pools with further {@code keys}, each of which is followed by a comma. */
    public static String pools(String prefix, int count, int endpoints, String keys) {
        return repeat(
                count,
                pool -> "  - { name: %s%d, %s endpoints: [ %s] }\n"
                        .formatted(prefix, pool, keys, addresses(pool * endpoints, endpoints)));
    }

    public static String routes(int count) {
        return repeat(count, route -> "      - { match: { host: s" + route + ".example }, pool: base }\n");
    }

    /** Each is followed by a comma. */
    public static String addresses(int first, int count) {
        return repeat(count, each -> "127.1." + (first + each) / 250 + "." + ((first + each) % 250 + 1) + ":9, ");
    }

    public static String repeat(int count, IntFunction<String> item) {
        return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining());
    }
}
