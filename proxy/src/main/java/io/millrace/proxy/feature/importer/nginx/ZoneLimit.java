package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Admission;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One {@code limit_req} or {@code limit_conn} as it applies to a route. A route holds a list of these under the policy's
 * key until {@link SharedZones} replaces it.
 *
 * @param partition the part of the zone's key that is the same for the whole route, such as the server's name
 * @param policy the value of {@code rate-limit} or {@code concurrency-limit}
 * @param allowance requests in a minute, or at once
 */
@NullMarked
record ZoneLimit(Directive zone, String partition, Mapping policy, long allowance) {

    static final String CLIENT = "(?:binary_)?remote_addr";

    /** The keys of the zones that a flow counts in. */
    static List<String> arguments(RequestFlow flow) {
        return Stream.of("limit_req", "limit_conn")
                .flatMap(name ->
                        flow.admissions.stream().flatMap(admission -> enforced(admission.scope(), name).stream()))
                .map(limit -> zoneOf(flow.scope, limit))
                .filter(Objects::nonNull)
                .map(zone -> zone.arg(0))
                .distinct()
                .toList();
    }

    static void write(RouteDraft draft) {
        draft.route()
                .put("rate-limit", limits(draft, "limit_req"))
                .put("concurrency-limit", limits(draft, "limit_conn"));
    }

    /** nginx counts a request only in the first location that has a limit for it. */
    private static @Nullable List<ZoneLimit> limits(RouteDraft draft, String name) {
        for (Admission admission : draft.flow().admissions) {
            List<ZoneLimit> limits = enforced(admission.scope(), name).stream()
                    .map(limit -> of(draft, limit))
                    .filter(Objects::nonNull)
                    .toList();
            if (!limits.isEmpty()) {
                return limits;
            }
        }
        return null;
    }

    static List<Directive> enforced(NginxScope scope, String name) {
        if (scope.value(name + "_dry_run", "").equalsIgnoreCase("on")) {
            scope.all(name).forEach(Directive::readAll);
            return List.of();
        }
        return scope.all(name);
    }

    static @Nullable Directive zoneOf(NginxScope scope, Directive limit) {
        String name = NginxValues.option(limit, "zone", limit.arg(0));
        return scope.all(limit.name() + "_zone").stream()
                .filter(zone -> NginxValues.option(zone, "zone", "").startsWith(name + ":"))
                .findFirst()
                .orElse(null);
    }

    /** Null if the limit is refused, or if an empty key exempts the route's requests. */
    private static @Nullable ZoneLimit of(RouteDraft draft, Directive limit) {
        Directive zone = zoneOf(draft.scope(), limit);
        boolean isRate = limit.name().equals("limit_req");
        String rate = zone == null ? "" : NginxValues.option(zone, "rate", "");
        if (zone == null || (isRate && !rate.matches("[1-9][0-9]{0,6}r/[sm]"))) {
            draft.refuse(limit, "its zone is missing or incomplete; import that too, or write the limit by hand");
            return null;
        }
        NginxText key = draft.text(zone.arg(0));
        if (key.parts().isEmpty()) {
            return null;
        }
        Mapping policy = Mapping.of("by", by(draft, zone, key));
        String partition = key.variable().matches("(?:http_)?host")
                ? draft.flow().server.name()
                : Objects.requireNonNullElse(key.constant(), "");
        NginxValues values = draft.context().values();
        draft.alwaysDiffers(limit);
        if (!isRate) {
            int max = values.number(limit, limit.arg(1), 1, 65_535);

            return new ZoneLimit(zone, partition, policy.put("max", max), max);
        }
        long perMinute = Long.parseLong(rate.replaceFirst("r.*", "")) * (rate.endsWith("s") ? 60 : 1);
        int burst = values.number(limit, NginxValues.option(limit, "burst", "0"), 0, 999_999_999);
        int undelayed = limit.readFlag("nodelay")
                ? burst
                : values.number(limit, NginxValues.option(limit, "delay", "0"), 0, 999_999_999);

        policy.put("rate", rate.replace("r/", "/"))
                .put("burst", burst + 1)
                .put("delay-after", undelayed < burst ? Integer.valueOf(undelayed + 1) : null);
        return new ZoneLimit(zone, partition, policy, perMinute);
    }

    /** The value of {@code by}; null for the client's address. */
    private static @Nullable Object by(RouteDraft draft, Directive zone, NginxText key) {
        if (key.constant() != null || key.variable().matches("(?:http_)?host")) {
            return "route";
        }
        Mapping value = Upstreams.requestValue("$" + key.variable());
        if (value != null) {
            draft.differsInGeneral(zone, "a request without this value, or with several, is counted by client address");
            if (draft.scope().find("set_real_ip_from") == null && value.get("header") instanceof String header) {
                ProxyReports.noteLimit(header, zone, draft.context().out());
            }
            // Millrace compares the names of cookies and parameters in the case in which they are written.
            return Objects.requireNonNullElse(
                    zone.arg(0).equalsIgnoreCase("$" + key.variable()) ? Upstreams.requestValue(zone.arg(0)) : null,
                    value);
        }
        if (key.parts().stream().noneMatch(part -> NginxText.of(part).variable().matches(CLIENT))) {
            draft.refuse(
                    zone, "Millrace cannot count by this key, and counts by client address; correct the limit's by");
        } else if (key.parts().size() > 1) {
            draft.differs(zone, "requests are counted by client address alone");
        }
        return null;
    }
}
