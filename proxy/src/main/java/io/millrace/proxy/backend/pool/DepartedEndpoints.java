package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The endpoints that have left the configuration. A new endpoint with the same address also counts their requests in
 * flight, since an operator stops a server when that count is 0.
 *
 * @param latest those that left with the last change
 * @param busy those that had left before, and were still in use then
 * @param remembered the last {@value #MAX_REMEMBERED} that left, newest first
 */
@NullMarked
public record DepartedEndpoints(List<Endpoint> latest, List<Endpoint> busy, List<Endpoint.Identity> remembered) {

    public static final DepartedEndpoints NONE = new DepartedEndpoints(List.of(), List.of(), List.of());

    private static final int MAX_REMEMBERED = 256;

    /** All that can still have requests in flight. */
    public Stream<Endpoint> maybeBusy() {
        return Stream.concat(latest.stream(), busy.stream());
    }

    /** Those that an operator may still ask about, some of them twice. */
    public Stream<Endpoint.Identity> recent() {
        return Stream.concat(maybeBusy().map(Endpoint::identity), remembered.stream());
    }

    DepartedEndpoints next(Collection<Pool> retired, Collection<Pool> created) {
        List<Endpoint> left = onlyIn(retired, created);
        List<Endpoint> stillBusy =
                maybeBusy().filter(endpoint -> endpoint.ownInFlight() > 0).toList();
        Map<InetSocketAddress, List<Endpoint>> byAddress =
                Stream.concat(left.stream(), stillBusy.stream()).collect(Collectors.groupingBy(Endpoint::address));
        onlyIn(created, retired)
                .forEach(endpoint -> endpoint.succeed(byAddress.getOrDefault(endpoint.address(), List.of())));
        List<Endpoint.Identity> names = Stream.concat(left.stream().map(Endpoint::identity), remembered.stream())
                .limit(MAX_REMEMBERED)
                .toList();
        return new DepartedEndpoints(left, stillBusy, names);
    }

    private static List<Endpoint> onlyIn(Collection<Pool> pools, Collection<Pool> otherVersions) {
        Map<LivePool, Pool> others = otherVersions.stream().collect(Collectors.toMap(Pool::live, pool -> pool));
        return pools.stream()
                .flatMap(pool -> {
                    Pool other = others.get(pool.live());
                    if (other == null) {
                        return pool.endpoints().stream();
                    }
                    return ListDiff.of(other.endpoints(), pool.endpoints()).added(pool.endpoints()).stream()
                            .filter(each -> !other.has(each));
                })
                .distinct()
                .toList();
    }
}
