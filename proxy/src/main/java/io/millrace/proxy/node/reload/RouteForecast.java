package io.millrace.proxy.node.reload;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.control.report.PreviewReport;
import io.millrace.proxy.control.report.PreviewReport.RouteShift;
import io.millrace.proxy.control.report.PreviewReport.ShiftKind;
import io.millrace.proxy.node.RouteTables;
import io.millrace.proxy.traffic.http.RequestSample.SampledRequest;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.RequestConditions;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Where sampled requests would go under another configuration, by the route tables of the data path. Pure. */
@NullMarked
final class RouteForecast {
    private static final String NO_ROUTE = "no route";
    private static final String NO_LISTENER = "no listener";

    /**
     * Where a request goes.
     *
     * @param unless the routes that take it instead if it meets a condition that the sample cannot tell
     */
    private record Destination(String action, List<RouteConfig> unless) {
        /** Equal for two destinations that treat any request alike. Not for display: it has header values. */
        String identity() {
            return action
                    + unless.stream()
                            .map(route -> route.match() + route.action().describe())
                            .toList();
        }

        String describe() {
            return unless.isEmpty()
                    ? action
                    : unless.stream()
                            .map(RouteConfig::label)
                            .limit(3)
                            .collect(Collectors.joining(" or ", action + ", unless it matches route ", ""));
        }
    }

    private RouteForecast() {}

    /** @param samples by the name of the listener that they came to */
    static List<RouteShift> of(Map<String, List<SampledRequest>> samples, Config active, Config next) {
        double all = samples.values().stream()
                .flatMap(List::stream)
                .mapToDouble(SampledRequest::weight)
                .sum();
        Map<RouteShift, Double> weights = new LinkedHashMap<>();
        for (ListenerConfig listener : active.listeners()) {
            List<SampledRequest> requests = samples.get(listener.name());
            if (requests == null) {
                continue;
            }
            ListenerConfig successor = successor(listener, next);
            SampleRouter before = new SampleRouter(listener);
            SampleRouter after = successor == null ? null : new SampleRouter(successor);
            for (SampledRequest request : requests) {
                Destination from = before.route(request);
                Destination to = after == null ? new Destination(NO_LISTENER, List.of()) : after.route(request);
                if (!from.identity().equals(to.identity())) {
                    RouteShift shift =
                            new RouteShift(listener.name(), kind(from, to), from.describe(), to.describe(), 0);
                    weights.merge(shift, request.weight(), Double::sum);
                }
            }
        }
        List<RouteShift> shifts = new ArrayList<>();
        weights.forEach((shift, weight) -> shifts.add(
                new RouteShift(shift.listener(), shift.kind(), shift.from(), shift.to(), 100 * weight / all)));
        return shifts.stream()
                .sorted(Comparator.comparingDouble(RouteShift::percent).reversed())
                .limit(PreviewReport.MAX_ITEMS)
                .toList();
    }

    private static ShiftKind kind(Destination from, Destination to) {
        if (to.unless().isEmpty()
                && (to.action().equals(NO_ROUTE) || to.action().equals(NO_LISTENER))) {
            return ShiftKind.LOST;
        }
        return from.unless().isEmpty() && to.unless().isEmpty() ? ShiftKind.MOVED : ShiftKind.UNKNOWN;
    }

    /** The listener that would get a listener's clients, whatever its name; null if none speaks their protocol. */
    static @Nullable ListenerConfig successor(ListenerConfig listener, Config next) {
        return next.listeners().stream()
                .filter(other -> other.protocol() == listener.protocol())
                .filter(other -> listener.binds().stream().anyMatch(takes(other, listener)))
                .findFirst()
                .orElse(null);
    }

    /** Whether {@code next} listens on an address of {@code before}. Port 0 stays with the listener's name. */
    static Predicate<InetSocketAddress> takes(ListenerConfig next, ListenerConfig before) {
        Set<InetSocketAddress> binds = Set.copyOf(next.binds());
        Set<Integer> wildcardPorts = binds.stream()
                .filter(bind -> bind.getAddress().isAnyLocalAddress())
                .map(InetSocketAddress::getPort)
                .collect(Collectors.toSet());
        return address -> (address.getPort() != 0
                        || UnixAddress.isUnix(address)
                        || next.name().equals(before.name()))
                && (next.protocol() == Protocol.UDP) == (before.protocol() == Protocol.UDP)
                && (binds.contains(address) || wildcardPorts.contains(address.getPort()));
    }

    /** The routes of one listener. A condition that the sample cannot tell is noted, and counts as not met. */
    private static final class SampleRouter {
        private final ListenerConfig listener;
        private final RouteTable<RouteConfig> table;
        private final RequestHead head = new RequestHead(new HeadRules(1024, 1024, 2, HeadRules.UnderscoreNames.ALLOW));
        private final Set<RouteConfig> undecided = new LinkedHashSet<>();
        private String path = "";

        SampleRouter(ListenerConfig listener) {
            this.listener = listener;
            this.table = RouteTables.of(listener, FilePresence.BLOCKING, route -> route, this::condition);
        }

        private @Nullable Predicate<RouteRequest> condition(RouteConfig route, MatchConfig match) {
            Predicate<RouteRequest> known =
                    RequestConditions.of(match.ofRequestLine(), listener.routeOrder(), FilePresence.BLOCKING);
            if (!match.needsMoreThanRequestLine()) {
                return known;
            }
            return request -> {
                // The table asks for the condition before it tries a regular expression.
                boolean onPath = match.pathRegexes().isEmpty()
                        || match.pathRegexes().stream().anyMatch(request::pathHas);
                if (onPath && (known == null || known.test(request))) {
                    undecided.add(route);
                }
                return false;
            };
        }

        Destination route(SampledRequest request) {
            // The cut may have split an escape.
            path = request.cut() ? request.path().replaceFirst("%.?$", "") : request.path();
            byte[] text = "%s %s HTTP/1.1\r\nHost: %s\r\n\r\n"
                    .formatted(request.method(), path.isEmpty() ? "/" : path, request.host())
                    .getBytes(ISO_8859_1);
            head.reset();
            System.arraycopy(text, 0, head.room(text.length), 0, text.length);
            head.fed(text.length);
            undecided.clear();
            RouteConfig route = head.advance() == Progress.COMPLETE ? table.match(new RouteRequest().set(head)) : null;
            if (route != null && !undecided.isEmpty() && listener.routeOrder() == RouteOrder.FILE) {
                // The table also asks routes of the host that come after a route for any host.
                undecided.retainAll(
                        listener.routes().subList(0, listener.routes().indexOf(route)));
            }
            if (request.cut()) {
                listener.routes().stream().filter(this::dependsOnRest).forEach(undecided::add);
            }
            return new Destination(route == null ? NO_ROUTE : route.action().describe(), List.copyOf(undecided));
        }

        private boolean dependsOnRest(RouteConfig route) {
            return route.match()
                    .withExclusions()
                    .anyMatch(match -> !match.pathRegexes().isEmpty()
                            || !match.pathSuffixes().isEmpty()
                            || Stream.concat(match.paths().stream(), match.pathPrefixes().stream())
                                    .anyMatch(own -> own.regionMatches(
                                            match.ignoreCase(), own.startsWith("=") ? 1 : 0, path, 0, path.length())));
        }
    }
}
