package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The order in which claims were made: first as in the {@link HostRecord}, then by the age of their objects. The record has a
 * claim of the Gateway API only once it overlaps an Ingress, so that other routes cause no writes.
 */
@NullMarked
final class ClaimOrder {
    private final Set<HostClaim> order = new LinkedHashSet<>();

    /** The Gateway API's uses that may not be in the order yet, by their host and by each wildcard over it. */
    private final Map<String, List<HostClaim.Use>> onHost = new HashMap<>();

    private final Map<String, List<HostClaim.Use>> underWildcard = new HashMap<>();

    private ClaimOrder() {}

    /** @param uses the claims, and the uses of each, oldest first */
    static Set<HostClaim> of(Set<HostClaim> recorded, int version, Map<HostClaim, List<HostClaim.Use>> uses) {
        ClaimOrder result = new ClaimOrder();
        List<HostClaim.Use> added = uses.values().stream()
                .map(each -> each.get(0))
                .filter(use -> !recorded.contains(use.claim()))
                .toList();
        added.stream().filter(use -> !use.claim().isIngress()).forEach(result::index);
        for (HostClaim claim : recorded) {
            if (version < 2 && uses.containsKey(claim)) {
                result.addPredecessors(
                        claim,
                        uses.get(claim),
                        uses.getOrDefault(
                                new HostClaim(HostClaim.Kind.ROUTE, claim.host(), claim.namespace()), List.of()));
            }
            result.order.add(claim);
        }
        for (HostClaim.Use use : added) {
            if (use.claim().isIngress() && (version == 1 || (version == 2 && !use.isOriginal()))) {
                // It would be in the record if it were as old as its object.
                result.addOverlapping(use.claim(), other -> true);
            }
            result.order.add(use.claim());
        }
        return result.order;
    }

    /** Version 1 has only Ingresses. It admitted none to a host on which only other namespaces had routes. */
    private void addPredecessors(HostClaim claim, List<HostClaim.Use> ingresses, List<HostClaim.Use> ownRoutes) {
        Predicate<HostClaim.Use> isOlder = use ->
                ApiObject.OLDEST_FIRST.compare(use.object(), ingresses.get(0).object()) < 0;
        Predicate<HostClaim.Use> isOnHost =
                use -> !claim.host().isEmpty() && use.claim().host().equals(claim.host());
        if (!ownRoutes.isEmpty() && ownRoutes.get(0).object().generation() > 1) {
            // An edited route must not carry its namespace past the routes of other listeners.
            addOverlapping(
                    claim,
                    isOlder.and(isOnHost)
                            .and(use -> use.claim().kind() == HostClaim.Kind.ROUTE
                                    && ownRoutes.stream()
                                            .noneMatch(own -> own.listener().equals(use.listener()))));
        }
        Predicate<HostClaim.Use> cameLater = isOnHost.and(use -> use.claim().kind() == HostClaim.Kind.ROUTE
                ? ownRoutes.isEmpty()
                : mayHaveReplacedCertificate(use, ingresses));
        addOverlapping(claim, isOlder.and(cameLater.negate()));
    }

    /** The age of an edited Gateway does not show when it got a listener. */
    private static boolean mayHaveReplacedCertificate(HostClaim.Use listener, List<HostClaim.Use> ingresses) {
        return listener.object().generation() > 1
                && ingresses.stream().anyMatch(use -> use.object().json().findValue("secretName") != null);
    }

    private void index(HostClaim.Use use) {
        String host = use.claim().host();
        for (String pattern : HostClaim.patternsOf(host)) {
            if (pattern.equals(host) || !pattern.isEmpty()) {
                (pattern.equals(host) ? onHost : underWildcard)
                        .computeIfAbsent(pattern, unused -> new ArrayList<>())
                        .add(use);
            }
        }
    }

    private void addOverlapping(HostClaim claim, Predicate<HostClaim.Use> cameFirst) {
        Stream.concat(
                        HostClaim.patternsOf(claim.host()).stream().map(onHost::get),
                        Stream.ofNullable(underWildcard.get(claim.host())))
                .filter(Objects::nonNull)
                .flatMap(List::stream)
                .filter(use -> !order.contains(use.claim()) && cameFirst.test(use))
                .sorted(Comparator.comparing(HostClaim.Use::object, ApiObject.OLDEST_FIRST))
                .toList()
                .forEach(use -> order.add(use.claim()));
    }
}
