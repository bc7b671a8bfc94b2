package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.stats.metrics.MeterTable;
import io.millrace.proxy.stats.metrics.TableRegistry;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.listener.Listener;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The metrics of all routes. They are kept in tables, because a node may have thousands of routes. */
@NullMarked
final class RouteMetrics {

    private final MeterTable<Row> http = new MeterTable<>(Row::tags);
    private final MeterTable<Row> layer4 = new MeterTable<>(Row::tags);
    private final MeterTable<PolicyRow> policies = new MeterTable<>(PolicyRow::tags);

    private record PolicyRow(String listener, String route, PolicyCounter counter) {
        Tags tags() {
            return Tags.of("listener", listener, "route", route)
                    .and("policy", counter.policy(), "outcome", counter.outcome());
        }
    }

    private record Row(String listener, String route, Tally tally) {

        Tags tags() {
            return Tags.of("listener", listener, "route", route);
        }
    }

    RouteMetrics(TableRegistry registry) {
        addTraffic(http);
        addTraffic(layer4);
        addRequests(http);
        addConnections(layer4);
        policies.counter(
                "millrace.policy.actions",
                "Requests that a policy acted on, by outcome; the route is empty for a listener's policy",
                row -> row.counter().count());
        registry.add(policies);
        registry.add(http);
        registry.add(layer4);
    }

    /**
     * Shows these routes from now on.
     *
     * @param counters by listener name and route label
     */
    void update(
            RouteTallies tallies,
            Map<String, Map<String, List<PolicyCounter>>> counters,
            Collection<Listener> listeners) {
        Function<Listener, Stream<Row>> rows = listener -> tallies.byLabel(listener.name()).entrySet().stream()
                .map(route -> new Row(listener.name(), route.getKey(), route.getValue()));
        http.setRows(() ->
                listeners.stream().filter(each -> each.protocol().speaksHttp()).flatMap(rows));
        layer4.setRows(() ->
                listeners.stream().filter(each -> !each.protocol().speaksHttp()).flatMap(rows));
        policies.setRows(() -> {
            Stream.Builder<PolicyRow> found = Stream.builder();
            counters.forEach((listener, routes) -> routes.forEach(
                    (route, own) -> own.forEach(each -> found.add(new PolicyRow(listener, route, each)))));
            return found.build();
        });
    }

    private static void addTraffic(MeterTable<Row> table) {
        for (Outcome outcome : Outcome.values()) {
            table.counter(
                    "millrace.route.outcomes",
                    "Requests and connections of the route, by what the client got",
                    Tags.of("outcome", outcome.word()),
                    row -> row.tally().outcomes().count(outcome));
        }

        table.counter(
                "millrace.route.received.bytes",
                "Bytes received from clients; for HTTP, bodies only",
                row -> row.tally().bytesIn());
        table.counter(
                "millrace.route.sent.bytes",
                "Bytes sent to clients; for HTTP, bodies only",
                row -> row.tally().bytesOut());
        table.counter(
                "millrace.route.retries",
                "Request retries and connect retries",
                row -> row.tally().retries());
    }

    private static void addRequests(MeterTable<Row> table) {
        for (int digit = 0; digit < Tally.GROUPS; digit++) {
            int group = digit;
            table.counter(
                    "millrace.route.requests",
                    "Completed requests by the status class sent to the client",
                    ListenerMeters.statusTag(group),
                    row -> row.tally().answers(group));
        }
        table.histogram(
                "millrace.route.answer.seconds",
                "Time from the end of the request headers to the response headers",
                Row::tally,
                Phase.ANSWER);
        addPercentiles(
                table,
                "millrace.route.answer.percentile.seconds",
                "Percentiles of the time to response headers, over the last minute",
                Phase.ANSWER);
        table.histogram(
                "millrace.route.request.seconds",
                "Time from the end of the request headers to the end of the response",
                Row::tally,
                Phase.TOTAL);
        addPercentiles(
                table,
                "millrace.route.request.percentile.seconds",
                "Percentiles of the time to the end of the response, over the last minute",
                Phase.TOTAL);
    }

    private static void addConnections(MeterTable<Row> table) {
        table.histogram(
                "millrace.route.connection.seconds", "Duration of layer-4 connections", Row::tally, Phase.TOTAL);
        addPercentiles(
                table,
                "millrace.route.connection.percentile.seconds",
                "Percentiles of the duration of layer-4 connections that ended in the last minute",
                Phase.TOTAL);
    }

    private static void addPercentiles(MeterTable<Row> table, String name, String help, Phase phase) {
        for (int permille : Registration.PERMILLES) {
            table.gauge(
                    name,
                    help,
                    Registration.percentileTag(permille),
                    row -> Registration.seconds(row.tally(), phase, permille));
        }
    }
}
