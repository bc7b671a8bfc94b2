package io.millrace.proxy.node.admin;

import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.config.value.Localhost;
import io.millrace.proxy.control.report.InForce;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The target of an override: a zone or an address, in one pool or, if that is null, in all. */
@NullMarked
record EndpointFilter(
        @Nullable String pool,
        @Nullable String zone,
        @Nullable String address) {

    EndpointFilter inPool(@Nullable String other) {
        return new EndpointFilter(other, zone, address);
    }

    boolean hasPool(String name) {
        return pool == null || pool.equals(name);
    }

    /** {@code member} is ZONE/ADDRESS. */
    boolean matches(String poolName, String member) {
        int slash = member.indexOf('/');
        return hasPool(poolName)
                && (zone == null || (zone.length() == slash && member.startsWith(zone)))
                && (address == null || (address.length() == member.length() - slash - 1 && member.endsWith(address)));
    }

    boolean matches(Endpoint endpoint) {
        return matches(endpoint.identity().pool(), endpoint.nameInPool());
    }

    /** The pools that have one of its endpoints. */
    List<Pool> pools(InForce active) {
        return active.pools().stream()
                .filter(each ->
                        hasPool(each.name()) && each.endpoints().stream().anyMatch(this::matches))
                .toList();
    }

    List<Endpoint> endpoints(InForce active) {
        return pools(active).stream()
                .flatMap(each -> each.endpoints().stream())
                .filter(this::matches)
                .toList();
    }

    /** The endpoints that a host name in place of its address stands for. */
    List<String> addressesOfHostName(InForce active) {
        return active.pools().stream()
                .filter(each -> hasPool(each.name()))
                .flatMap(each -> each.config().zones().stream())
                .flatMap(each -> each.endpoints().stream())
                .filter(each -> {
                    String host =
                            each.hostName() == null && Localhost.isAt(each.address()) ? "localhost" : each.hostName();
                    return host != null
                            && EndpointAddress.text(host, each.address().getPort())
                                    .equalsIgnoreCase(address);
                })
                .map(each -> EndpointAddress.text(each.address()))
                .distinct()
                .toList();
    }

    /** Its endpoints that a reload or discovery has removed lately, or replaced. */
    Stream<Endpoint.Identity> departed(InForce active) {
        return active.departed().recent().filter(each -> matches(each.pool(), each.nameInPool()));
    }

    /** Active requests and connections, including those of endpoints that have left the configuration. */
    long inFlight(InForce active) {
        List<Endpoint> present = endpoints(active);
        Set<InetSocketAddress> addresses =
                present.stream().map(Endpoint::address).collect(Collectors.toSet());
        Stream<Endpoint> departed =
                active.departed().maybeBusy().filter(each -> matches(each) || addresses.contains(each.address()));
        return Stream.concat(present.stream(), departed)
                .distinct()
                .mapToLong(Endpoint::ownInFlight)
                .sum();
    }

    /** What an override of it applies to: the zone, or each active endpoint with the address. */
    List<Scope> scopes(InForce active) {
        return zone != null
                ? List.of(new Scope(pool, zone, null))
                : endpoints(active).stream()
                        .map(each -> Scope.ofMember(each.identity().pool(), each.nameInPool()))
                        .toList();
    }

    /** As {@code ctl} takes it. */
    String text() {
        return (pool == null ? "" : pool + "/") + (zone == null ? address : zone);
    }
}
