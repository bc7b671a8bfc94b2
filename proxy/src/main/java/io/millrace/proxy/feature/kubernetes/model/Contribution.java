package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.net.tls.KeyedChain;
import java.util.LinkedHashSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What one object adds to the configuration, and what is reported on it.
 *
 * @param pools all that its routes name
 * @param status null to leave the status alone
 * @param warnings each becomes an Event, and is listed in {@code /status}
 */
@NullMarked
public record Contribution(
        ApiObject object,
        List<RankedRoute> routes,
        List<ListenerCertificate> certificates,
        List<ServicePool> pools,
        @Nullable DesiredStatus status,
        List<String> warnings) {

    /** A route for a listener. A higher rank goes first; of equal ones, that of the older object, then the earlier one. */
    public record RankedRoute(String listener, RouteConfig route, long rank) {

        private static final int EXACT_HOST = 255;
        private static final int RANK_BITS = 48;

        /**
         * Ranks a route with at most one host: by that host, then Gateways before Ingresses, then by {@code withinHost}.
         *
         * @param withinHost from 0 to 2^48 - 1
         */
        public static RankedRoute of(String listener, RouteConfig route, ObjectKind kind, long withinHost) {
            String host = route.host();
            long ofHost = host == null ? 0 : host.startsWith("*") ? host.length() : EXACT_HOST;
            return new RankedRoute(
                    listener, route, ((2 * ofHost + (kind == ObjectKind.INGRESS ? 0 : 1)) << RANK_BITS) | withinHost);
        }
    }

    /** A certificate for a listener; without a host, for every other name. Without a chain, the host refuses wildcards. */
    public record ListenerCertificate(
            String listener,
            @Nullable String host,
            @Nullable KeyedChain chain) {}

    public Contribution {
        routes = List.copyOf(routes);
        certificates = List.copyOf(certificates);
        pools = List.copyOf(new LinkedHashSet<>(pools));
        warnings = List.copyOf(new LinkedHashSet<>(warnings));
    }

    /** Of an object that adds nothing. */
    public static Contribution report(ApiObject object, @Nullable DesiredStatus status, List<String> warnings) {
        return new Contribution(object, List.of(), List.of(), List.of(), status, warnings);
    }

    /** Of an object whose translation has met a bug. The other objects go on. */
    public static Contribution failed(ApiObject object, RuntimeException bug) {
        return report(object, null, List.of("not served because of an internal error: " + bug));
    }
}
