package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Stream;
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
        List<String> warnings,
        List<Passthrough> passthroughs) {

    /**
     * A host whose TLS connections an Ingress wants to pass to its pods.
     *
     * @param relay the route for those connections
     * @param misdirected the route of the same name for requests that come on other TLS connections
     */
    public record Passthrough(RouteConfig relay, RankedRoute misdirected) {
        public static String refusal(String host, String reason) {
            return "ssl-passthrough is ignored" + (host.isEmpty() ? "" : " for " + host) + ", because " + reason
                    + ". Millrace ends TLS, which needs a certificate, and uses TLS to the pods";
        }
    }

    /**
     * A route for a listener. A higher rank goes first; of equal ones, the last {@code tieBreak}, then that of the older object,
     * then the earlier one.
     */
    public record RankedRoute(String listener, RouteConfig route, Tier tier, long rank, String tieBreak) {
        /** One that gets what the other routes of its tier leave. */
        public static RankedRoute last(String listener, RouteConfig route, Tier tier) {
            return new RankedRoute(listener, route, tier, tier.floor(), "");
        }

        public RankedRoute with(RouteConfig other) {
            return new RankedRoute(listener, other, tier, rank, tieBreak);
        }
    }

    /** A certificate for a listener; with an empty host, for every other name. */
    public record ListenerCertificate(String listener, String host, References.Certificate certificate) {}

    public Contribution {
        routes = List.copyOf(routes);
        passthroughs = List.copyOf(passthroughs);
        certificates = List.copyOf(certificates);
        pools = List.copyOf(new LinkedHashSet<>(pools));
        warnings = List.copyOf(new LinkedHashSet<>(warnings));
    }

    public Contribution(
            ApiObject object,
            List<RankedRoute> routes,
            List<ListenerCertificate> certificates,
            List<ServicePool> pools,
            @Nullable DesiredStatus status,
            List<String> warnings) {
        this(object, routes, certificates, pools, status, warnings, List.of());
    }

    public Contribution withWarnings(List<String> more) {
        return more.isEmpty()
                ? this
                : new Contribution(
                        object,
                        routes,
                        certificates,
                        pools,
                        status,
                        Stream.concat(warnings.stream(), more.stream()).toList(),
                        passthroughs);
    }

    public Contribution withRoutes(List<RankedRoute> others) {
        return new Contribution(object, others, certificates, pools, status, warnings, passthroughs);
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
