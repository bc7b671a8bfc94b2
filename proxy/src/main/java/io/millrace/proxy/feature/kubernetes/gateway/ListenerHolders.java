package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The one route that each TCP or UDP listener serves: the oldest. A namespace keeps a listener while one of its routes is
 * attached to it, because an older route of another could otherwise be edited to take its port. The record of hosts has a line
 * {@code port NUMBER NAMESPACE GATEWAY HOLDER} for each listener that admits other namespaces.
 */
@NullMarked
final class ListenerHolders {

    private final Map<AttachmentPoint, ObjectKey> winners = new HashMap<>();
    private final List<String> lines = new ArrayList<>();

    /** @param routes oldest first */
    ListenerHolders(Inputs inputs, Gateways gateways, List<RouteTranslator.Translated> routes) {
        Map<AttachmentPoint, List<ObjectKey>> candidates = new HashMap<>();
        for (RouteTranslator.Translated route : routes) {
            route.claimed()
                    .forEach(point -> candidates
                            .computeIfAbsent(point, _ -> new ArrayList<>())
                            .add(route.contribution().object().key()));
        }
        Map<String, String> recorded = new HashMap<>();
        for (String line : inputs.get(new PortOwners.StoredLines())) {
            int end = line.lastIndexOf(' ');
            recorded.putIfAbsent(line.substring(0, end), line.substring(end + 1));
            if (isOfUnplacedGateway(inputs, gateways, line.split(" ", -1))) {
                lines.add(line);
            }
        }
        gateways.byKey().values().stream()
                .flatMap(gateway -> gateway.listeners().keySet().stream())
                .filter(point -> point.kinds().stream().anyMatch(ObjectKind::takesWholePort))
                .forEach(point -> decide(inputs, point, candidates.getOrDefault(point, List.of()), recorded));
    }

    /** A holder outlasts a shortage of memory, and a missing GatewayClass. */
    private static boolean isOfUnplacedGateway(Inputs inputs, Gateways gateways, String[] words) {
        if (words.length != 5) {
            return false;
        }
        var key = new ObjectKey(ObjectKind.GATEWAY, words[2], words[3]);
        return inputs.object(key) == null
                ? inputs.shortage().lacks(ObjectKind.GATEWAY, key.namespace())
                : gateways.ofClass() == null;
    }

    private void decide(
            Inputs inputs, AttachmentPoint point, List<ObjectKey> candidates, Map<String, String> recorded) {
        String listener = PortOwners.holderLine(point.port(), point.gateway());
        String holder = point.allowsOtherNamespaces() ? recorded.getOrDefault(listener, "") : "";
        Optional<ObjectKey> winner = candidates.stream()
                .filter(route -> route.namespace().equals(holder))
                .findFirst();
        // The holder's route may only be missing from the memory.
        boolean waits =
                winner.isEmpty() && inputs.shortage().lacks(point.kinds().getFirst(), holder);
        if (winner.isEmpty() && !waits) {
            winner = candidates.stream().findFirst();
        }
        winner.ifPresent(route -> winners.put(point, route));
        if (point.allowsOtherNamespaces() && (waits || winner.isPresent())) {
            lines.add(listener + " " + winner.map(ObjectKey::namespace).orElse(holder));
        }
    }

    /** What a route adds, without the listeners that serve another. */
    Contribution granted(RouteTranslator.Translated route) {
        Contribution result = route.contribution();
        for (AttachmentPoint point : route.claimed()) {
            if (!result.object().key().equals(winners.get(point))) {
                result = result.withRoutes(result.routes().stream()
                                .filter(each -> !each.listener().equals(point.served()))
                                .toList())
                        .withWarnings(List.of("it gets no traffic from the listener " + point.name() + " of "
                                + point.gateway() + ", because another route was there first"));
            }
        }
        return result;
    }

    List<String> lines() {
        return lines;
    }
}
