package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.stats.metrics.MeterTable;
import io.millrace.proxy.stats.metrics.TableRegistry;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The metrics of all endpoints. They are kept in tables, because a node may have thousands of endpoints. */
@NullMarked
final class EndpointMetrics {
    private final MeterTable<Endpoint> all = newTable();
    private final MeterTable<Endpoint> http2 = newTable();

    EndpointMetrics(TableRegistry registry, HealthMeters health) {
        addTraffic(all);
        addResults(all);
        addLatencies(all);
        health.addEndpointColumns(all);
        addHttp2(http2);
        registry.add(all);
        registry.add(http2);
    }

    /** Shows the endpoints of these pools from now on. */
    void update(Collection<Pool> pools) {
        Supplier<Stream<Endpoint>> endpoints =
                () -> pools.stream().flatMap(pool -> pool.endpoints().stream()).distinct();
        all.setRows(endpoints);
        http2.setRows(() -> endpoints.get().filter(Endpoint::maySpeakHttp2));
    }

    /** An endpoint outlives a rename of its pool, which changes its labels. */
    static MeterTable<Endpoint> newTable() {
        return new MeterTable<>(EndpointMetrics::tags, endpoint -> List.of(endpoint, endpoint.identity()));
    }

    private static Tags tags(Endpoint endpoint) {
        Endpoint.Identity identity = endpoint.identity();
        return Tags.of("pool", identity.pool(), "zone", identity.zone(), "endpoint", identity.hostAndPort());
    }

    private static void addTraffic(MeterTable<Endpoint> table) {
        table.counter(
                "millrace.endpoint.connects",
                "Connect attempts to the endpoint",
                endpoint -> endpoint.connects().sum());
        table.counter(
                "millrace.endpoint.connects.failed",
                "Failed connect attempts to the endpoint",
                endpoint -> endpoint.connectFailures().sum());
        table.counter(
                "millrace.endpoint.exchanges",
                "Requests and connections assigned to the endpoint",
                endpoint -> endpoint.exchanges().sum());
        table.gauge(
                "millrace.endpoint.connections.open",
                "Open connections to the endpoint, excluding health checks",
                endpoint -> endpoint.connections().sum());
        table.gauge(
                "millrace.endpoint.connections.idle",
                "Idle HTTP/1.1 connections in the endpoint's connection pool",
                Endpoint::idleConnections);
        table.gauge(
                "millrace.endpoint.in.flight",
                "Active requests and connections at the endpoint",
                endpoint -> endpoint.inFlight());
        table.counter(
                "millrace.endpoint.sent.bytes",
                "Bytes sent to the endpoint; for HTTP, bodies only",
                endpoint -> endpoint.tally().bytesIn());
        table.counter(
                "millrace.endpoint.received.bytes",
                "Bytes received from the endpoint; for HTTP, bodies only",
                endpoint -> endpoint.tally().bytesOut());
    }

    private static void addResults(MeterTable<Endpoint> table) {
        String name = "millrace.endpoint.outcomes";
        String help = "Outcomes of the endpoint's requests and connections, as outlier detection sees them";
        table.counter(
                name,
                help,
                Tags.of("outcome", "ok"),
                endpoint -> endpoint.traffic().ok());
        table.counter(
                name,
                help,
                Tags.of("outcome", "gateway_failure"),
                endpoint -> endpoint.traffic().gatewayFailures());
        table.counter(
                name,
                help,
                Tags.of("outcome", "app_failure"),
                endpoint -> endpoint.traffic().appFailures());
        for (int digit = 0; digit < Tally.GROUPS; digit++) {
            int group = digit;
            table.counter(
                    "millrace.endpoint.requests",
                    "Requests to the endpoint by status class; layer-4 connections count as none",
                    ListenerMeters.statusTag(group),
                    endpoint -> endpoint.tally().answers(group));
        }
    }

    private static void addLatencies(MeterTable<Endpoint> table) {
        table.histogram(
                "millrace.endpoint.connect.seconds",
                "Time to connect to the endpoint, including the TLS handshake",
                Endpoint::tally,
                Phase.CONNECT);
        addPercentiles(
                table,
                "millrace.endpoint.connect.percentile.seconds",
                "Percentiles of connect time, over the last minute",
                Phase.CONNECT);
        table.histogram(
                "millrace.endpoint.answer.seconds",
                "Time from the end of a request to the endpoint's response headers",
                Endpoint::tally,
                Phase.ANSWER);
        addPercentiles(
                table,
                "millrace.endpoint.answer.percentile.seconds",
                "Percentiles of the endpoint's time to response headers, over the last minute",
                Phase.ANSWER);
        table.histogram(
                "millrace.endpoint.exchange.seconds",
                "Duration of requests and connections at the endpoint",
                Endpoint::tally,
                Phase.TOTAL);
        addPercentiles(
                table,
                "millrace.endpoint.exchange.percentile.seconds",
                "Percentiles of request or connection duration at the endpoint, over the last minute",
                Phase.TOTAL);
    }

    private static void addPercentiles(MeterTable<Endpoint> table, String name, String help, Phase phase) {
        for (int permille : Registration.PERMILLES) {
            table.gauge(
                    name,
                    help,
                    Registration.percentileTag(permille),
                    endpoint -> Registration.seconds(endpoint.tally(), phase, permille));
        }
    }

    private static void addHttp2(MeterTable<Endpoint> table) {
        table.gauge(
                "millrace.endpoint.http2.connections.open",
                "Open HTTP/2 connections to the endpoint",
                endpoint -> endpoint.sharedCounters().connections().sum());
        table.gauge(
                "millrace.endpoint.http2.streams.open",
                "Open HTTP/2 streams to the endpoint",
                endpoint -> endpoint.sharedCounters().streams().sum());
        table.gauge(
                "millrace.endpoint.http2.waiting",
                "Requests waiting for a free HTTP/2 stream to the endpoint",
                endpoint -> endpoint.sharedCounters().waiting().sum());
        table.counter(
                "millrace.endpoint.http2.goaways",
                "HTTP/2 connections on which the endpoint sent GOAWAY",
                endpoint -> endpoint.sharedCounters().goAways().sum());
        table.counter(
                "millrace.endpoint.http2.broken",
                "HTTP/2 connections closed because of a protocol error or flood by the endpoint",
                endpoint -> endpoint.sharedCounters().broken().sum());
        table.counter(
                "millrace.endpoint.http2.streams.refused",
                "HTTP/2 streams that the endpoint refused without processing them",
                endpoint -> endpoint.sharedCounters().refused().sum());
        table.counter(
                "millrace.endpoint.http2.http1.required",
                "HTTP/2 requests for which the endpoint required HTTP/1.1",
                endpoint -> endpoint.sharedCounters().http1Required().sum());
    }
}
