package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Values;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The pools that speak FastCGI because of the routes that use them. No request may reach them over HTTP. */
@NullMarked
final class FastCgiPools {

    private FastCgiPools() {}

    static Set<String> names(List<Values> listeners, Edits edits) {
        return listeners.stream()
                .flatMap(listener -> Stream.concat(
                        Stream.of(listener),
                        edits.routesOf(listener).withPolicies().stream().map(Located::value)))
                .flatMap(owner -> PolicySpec.fastCgiPools(owner).stream())
                .map(Located::value)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    static void check(List<Located<Values>> listeners, List<Located<Values>> pools, Edits edits, Reading reading) {
        List<Values> http = listeners.stream()
                .map(Located::value)
                .filter(listener -> listener.of(ListenerSpec.PROTOCOL) != null
                        && listener.of(ListenerSpec.PROTOCOL).speaksHttp())
                .toList();
        Set<String> names = names(http, edits);
        if (names.isEmpty()) {
            return;
        }
        for (Values listener : http) {
            refuseOverHttp(listener, PolicySpec.listenerPools(listener), names, reading);
            for (Located<Values> route : edits.routesOf(listener).all()) {
                refuseOverHttp(route.value(), PolicySpec.routePools(route.value()), names, reading);
            }
        }
        for (Located<Values> pool : pools) {
            Located<UpstreamProtocol> protocol = pool.value().located(UpstreamSpec.PROTOCOL);
            if (protocol != null
                    && protocol.value() != UpstreamProtocol.AUTO
                    && names.contains(pool.value().of(PoolSpec.NAME))) {
                reading.refuse(protocol.spot(), "a fastcgi route uses this pool (expected: the key left out)");
            }
        }
    }

    private static void refuseOverHttp(
            Values owner, Stream<Located<String>> used, Set<String> fastCgi, Reading reading) {
        used.filter(pool -> fastCgi.contains(pool.value())
                        && !PolicySpec.fastCgiPools(owner).contains(pool))
                .forEach(pool -> reading.refuse(
                        pool.spot(),
                        new Refused("HTTP requests for FastCGI pool", "fastcgi beside pool, or another pool"),
                        pool.value()));
    }
}
