package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Budget;
import io.millrace.proxy.feature.kubernetes.model.ClosedHosts;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.FileRoutes;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.ServicePlan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the objects of the Gateway API add to a node.
 *
 * @param listeners those that Gateways open, without routes or certificates
 * @param checkedListeners the path forms of those that respond to health checks, by their names
 * @param contributions of the classes, our Gateways, the routes, oldest first, and the policies
 * @param holderLines what {@link ListenerHolders} records
 */
@NullMarked
public record GatewayTranslation(
        List<ListenerConfig> listeners,
        Map<String, PathForm> checkedListeners,
        List<Contribution> contributions,
        List<String> holderLines,
        @Nullable ServicePlan services) {

    public static GatewayTranslation of(Inputs inputs, Budget budget, HostOwners owners, ClosedHosts closed) {
        List<ApiObject> routes = new ArrayList<>(inputs.all(ObjectKind.HTTP_ROUTE));
        // Sorting would read every route, although each kind is in order already.
        Stream.of(ObjectKind.GRPC_ROUTE, ObjectKind.TLS_ROUTE, ObjectKind.TCP_ROUTE, ObjectKind.UDP_ROUTE)
                .flatMap(kind -> inputs.all(kind).stream())
                .forEach(route ->
                        routes.add(-1 - Collections.binarySearch(routes, route, ApiObject.OLDEST_FIRST), route));
        List<RouteTranslator.Translated> ofRoutes = new ArrayList<>();
        Map<AttachmentPoint, Integer> attached = new HashMap<>();
        for (ApiObject route : routes) {
            RouteTranslator.Translated translated = budget.admitRoutes(
                    inputs, route.key(), new RouteTranslator.Translate(route, owners.standing(route), true));
            if (translated == null) {
                translated = inputs.get(new RouteTranslator.Translate(route, owners.standing(route), false));
            }
            ofRoutes.add(translated);
            translated.unserved().forEach(each -> closed.add(each.getKey(), each.getValue()));
            translated.attached().forEach(point -> attached.merge(point, 1, Integer::sum));
        }
        Gateways gateways = inputs.get(new Gateways.FindAll());
        List<Contribution> all =
                new ArrayList<>(Stream.ofNullable(gateways.ofClass()).toList());
        all.addAll(OtherClassStatus.reports(inputs));
        gateways.byKey()
                .values()
                .forEach(gateway -> all.add(gateway.contribution(point -> attached.getOrDefault(point, 0))));
        var holders = new ListenerHolders(inputs, gateways, ofRoutes);
        ofRoutes.forEach(route -> all.add(holders.granted(route)));
        all.addAll(PolicyReport.ofAll(inputs, ofRoutes));
        return new GatewayTranslation(
                gateways.listeners(), checkedListeners(gateways), all, holders.lines(), gateways.services());
    }

    private static Map<String, PathForm> checkedListeners(Gateways gateways) {
        Map<String, PathForm> forms = new HashMap<>();
        for (Gateways.Placed gateway : gateways.byKey().values()) {
            gateway.listeners().keySet().stream()
                    .filter(point -> point.served() != null && point.shared() == null)
                    .forEach(point -> forms.put(Objects.requireNonNull(point.served()), point.pathForm()));
        }
        gateways.listeners().stream()
                .filter(listener -> !listener.protocol().speaksHttp() || FileRoutes.hasFallback(listener))
                .forEach(listener -> forms.remove(listener.name()));
        return forms;
    }
}
