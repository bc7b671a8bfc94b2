package io.millrace.proxy.feature.tap;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.control.admin.Json;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.tap.Timeline;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A {@link TapRequest} that has been checked. Threading: immutable. */
@NullMarked
final class TapFilter {

    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 100_000;

    final long slowNanos;
    final long durationNanos;
    final int limit;
    final boolean headers;

    /** Which matching clients the tap cannot see. */
    final @Nullable String note;

    private final TapRequest request;
    private final @Nullable Networks clients;
    private final BitSet statuses = new BitSet();
    private final List<String> outcomes;

    TapFilter(TapRequest request, InForce active) throws Problem {
        Config config = active.config();
        note = active.forwardingNoteOrNull(listener -> passes(request.listener(), listener.name(), String::equals)
                && passes(request.pool(), listener.pool(), String::equals));
        this.request = request;
        slowNanos = request.slowerThan() == null ? 0 : nanos("slower-than", request.slowerThan());
        durationNanos = nanos("duration", duration());
        limit = Objects.requireNonNullElse(request.limit(), DEFAULT_LIMIT);
        headers = Boolean.TRUE.equals(request.headers());
        clients = request.client() == null ? null : networks(request.client());
        outcomes = split(request.outcome());
        if (limit < 1 || limit > MAX_LIMIT) {
            throw invalid("limit", limit, "1 to " + MAX_LIMIT);
        }
        requireForm("path", request.path(), "/[^?]*", "the start of a path, such as /api, without a query");
        requireForm("host", request.host(), "[^:/]+|\\[.*]", "a host without a scheme or port");
        requireForm("endpoint", request.endpoint(), ".+:.+", "HOST:PORT, as in ctl endpoints");
        for (String status : split(request.status())) {
            requireForm("status", status, "[1-5](xx|[0-9]{2})", "such as 5xx or 401,403");
            statuses.set(Integer.parseInt(status.replace('x', '0')), Integer.parseInt(status.replace('x', '9')) + 1);
        }
        for (String outcome : outcomes) {
            requireKnown("outcome", outcome, Stream.of(Outcome.values()).map(Outcome::word));
        }
        requireKnown(
                "listener",
                request.listener(),
                config.listeners().stream()
                        .filter(each -> each.protocol() != Protocol.UDP)
                        .map(ListenerConfig::name));
        requireKnown("pool", request.pool(), config.pools().stream().map(PoolConfig::name));
        Stream<String> routes = config.listeners().stream()
                .flatMap(each -> each.routes().stream())
                .map(RouteConfig::label);
        requireKnown("route", request.route(), Stream.concat(routes, Stream.of("-")));
    }

    private String duration() {
        return Objects.requireNonNullElse(request.duration(), "1m");
    }

    private static List<String> split(@Nullable String list) {
        return list == null ? List.of() : List.of(list.toLowerCase(Locale.ROOT).split(", ?", -1));
    }

    private static long nanos(String name, String text) throws Problem {
        Duration parsed = Durations.parseOrNull(text, "1ms", "1h");
        if (parsed == null) {
            throw invalid(name, text, "1ms to 1h, with a unit");
        }
        return parsed.toNanos();
    }

    private static Networks networks(String text) throws Problem {
        try {
            return new Networks(List.of(Cidr.parse(text)), List.of(), false);
        } catch (IllegalArgumentException malformed) {
            throw invalid("client", text, String.valueOf(malformed.getMessage()));
        }
    }

    private static void requireForm(String name, @Nullable String value, String form, String expected) throws Problem {
        if (value != null && !value.matches(form)) {
            throw invalid(name, value, expected);
        }
    }

    private static void requireKnown(String name, @Nullable String value, Stream<String> names) throws Problem {
        List<String> known = names.distinct().toList();
        if (value != null && !known.contains(value)) {
            List<String> shown = known.subList(0, Math.min(known.size(), 10));
            throw invalid(
                    name, value, "one of " + String.join(", ", shown) + (shown.size() < known.size() ? ", ..." : ""));
        }
    }

    private static Problem invalid(String name, Object value, String expected) {
        return new Problem(HttpResponseStatus.BAD_REQUEST, name + ": " + value + " (expected: " + expected + ")");
    }

    /** Applies the filters on what is known when a request begins. */
    boolean matchesStart(Capture capture) {
        Capture.Arrival arrival = capture.arrival();
        Capture.RequestLine line = capture.line();
        return passes(request.listener(), arrival.listener(), String::equals)
                && passes(request.route(), arrival.route(), String::equals)
                && passes(request.requestId(), arrival.requestId(), String::startsWith)
                && passes(request.method(), line == null ? null : line.method(), String::equalsIgnoreCase)
                && passes(request.host(), line == null ? null : line.host(), String::equalsIgnoreCase)
                && passes(request.path(), line == null ? null : line.target(), String::startsWith)
                && (clients == null || (arrival.client() != null && clients.contains(arrival.client())));
    }

    private static boolean passes(@Nullable String wanted, @Nullable String actual, BiPredicate<String, String> test) {
        return wanted == null || (actual != null && test.test(actual, wanted));
    }

    boolean matches(Capture capture, Capture.State state, long nowNanos) {
        String pool = request.pool();
        return nowNanos - capture.startNanos() >= slowNanos
                && matchesResult(capture, state)
                && matchesStart(capture)
                && (pool == null
                        || pool.equals(state.pool())
                        || capture.steps().stream().anyMatch(step -> pool.equals(step.pool())))
                && (request.endpoint() == null
                        || isWanted(state.endpoint())
                        || capture.steps().stream().anyMatch(step -> isWanted(step.endpoint())));
    }

    /** A hung request may still get any status and outcome. A tunnel or a TCP connection that carries data is not hung. */
    private boolean matchesResult(Capture capture, Capture.State state) {
        int status = state.course().status();
        boolean statusPasses = statuses.isEmpty() || statuses.get(status);
        if (state.result() != null) {
            return statusPasses
                    && (outcomes.isEmpty()
                            || outcomes.contains(
                                    state.result().cause().outcome().word()));
        }
        return capture.arrival().protocol() == Spoken.TCP
                ? statusPasses && state.course().bytesOut() == 0
                : status == 0 || (statusPasses && status != 101);
    }

    private boolean isWanted(@Nullable Endpoint endpoint) {
        return endpoint != null
                && (endpoint.identity().hostAndPort().equals(request.endpoint())
                        || Timeline.address(endpoint).equals(request.endpoint()));
    }

    /** One line for the log and the status. */
    String describe() {
        StringJoiner filters = new StringJoiner(", ").setEmptyValue("all requests");
        Json.tree(request)
                .remove(List.of("headers", "duration", "limit"))
                .properties()
                .forEach(member ->
                        filters.add(member.getKey().replaceAll("[A-Z]", " $0").toLowerCase(Locale.ROOT) + " "
                                + member.getValue().asString("")));
        return Harmless.line(
                filters + (headers ? ", with headers" : "") + "; for " + duration() + ", at most " + limit);
    }
}
