package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.FeatureSpec;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Fills in what a listener may leave out because a feature adds its routes and certificates at run time. */
@NullMarked
final class RoutedListeners {

    private RoutedListeners() {}

    static Values complete(Values root, Reading reading) {
        Set<String> names = Extensions.of(FeatureSpec.class).stream()
                .flatMap(feature -> feature.routedListeners(root).stream())
                .collect(Collectors.toSet());
        if (names.isEmpty() || root.of(ConfigSpec.LISTENERS) == null) {
            return root;
        }
        List<Located<Values>> listeners = root.items(ConfigSpec.LISTENERS).stream()
                .map(each -> each.value() != null && names.contains(each.value().of(ListenerSpec.NAME))
                        ? new Located<>(complete(each.value(), each.spot(), reading), each.spot())
                        : each)
                .toList();
        return root.with(
                ConfigSpec.LISTENERS,
                new Located<>(listeners, root.located(ConfigSpec.LISTENERS).spot()));
    }

    static Values complete(Values listener, Spot spot, Reading reading) {
        Protocol protocol = listener.of(ListenerSpec.PROTOCOL);
        if (protocol == null || protocol.hasOnePool()) {
            return listener;
        }
        boolean orderMatters = listener.says(RouteSpec.ORDER)
                || listener.items(ListenerSpec.ROUTES).size() > 1;
        if (orderMatters && listener.of(RouteSpec.ORDER) == RouteOrder.SPECIFIC) {
            reading.refuse(spot, "this listener gets more routes at run time (expected: route-order: file)");
        }
        Values values = listener.with(RouteSpec.ORDER, new Located<>(RouteOrder.FILE, spot));
        if (IncludeSpec.lacksRoutes(values)) {
            values = values.with(ListenerSpec.ROUTES, new Located<>(List.of(), spot));
        }
        Values http2 = values.says(ListenerSpec.HTTP2) ? values.of(ListenerSpec.HTTP2) : Values.NONE;
        if (protocol == Protocol.HTTP && http2 != null) {
            // A route for gRPC may be added at any time.
            values = values.with(ListenerSpec.HTTP2, new Located<>(Http2Spec.enabledByDefault(http2, spot), spot));
        }
        Values tls = values.says(ListenerSpec.TLS) ? values.of(ListenerSpec.TLS) : Values.NONE;
        if (protocol.endsTls() && tls != null && !tls.says(TlsSpec.CERTIFICATES)) {
            values = values.with(
                    ListenerSpec.TLS,
                    new Located<>(tls.with(TlsSpec.CERTIFICATES, new Located<>(List.of(), spot)), spot));
        }
        return values;
    }
}
