package io.millrace.proxy.feature.capacity;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.http.OutgoingRequest;
import io.millrace.healthcheck.http.OutgoingResponse;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.RetryAfter;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this balancer's load as the demand of an address pool: to its own node, and to the admin API of traffic
 * managers outside its cluster.
 *
 * <p>Threading: one thread, which never waits for a response. Limits: one request at a time to each URL.
 */
@NullMarked
public final class DemandReporter {
    /** Short, so that the load of a balancer that died is not counted beside that of its successor. */
    private static final Duration VALIDITY = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(DemandReporter.class);
    private static final int WINDOW = 5;
    private static final int MAX_RESPONSE_BYTES = 1 << 20;

    private final DemandReportConfig config;
    private final String balancer;
    private final DemandTracker tracker;
    private final Deque<Workload> window = new ConcurrentLinkedDeque<>();
    private final Set<URI> busy = ConcurrentHashMap.newKeySet();
    private final Set<URI> failing = ConcurrentHashMap.newKeySet();
    private final OutgoingHttp http;
    private final RetryAfter retryAfter = new RetryAfter();
    private final ThreadPoolExecutor senders;

    public DemandReporter(DemandReportConfig config, String balancer, DemandTracker tracker, OutgoingHttp http) {
        this.config = config;
        // The default node name is the host name, which may hold anything.
        this.balancer = balancer.replaceAll("[^A-Za-z0-9._-]", "-");
        this.tracker = tracker;
        this.http = http;
        int urls = Math.max(1, config.to().size());
        this.senders = OnDemandThread.pool("millrace-demand-report", urls, urls);
        senders.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    }

    public DemandReportConfig config() {
        return config;
    }

    /** The loads of the last few seconds, oldest first. Threading: any thread. */
    List<Workload> window() {
        return List.copyOf(window);
    }

    /** Continues the {@link #window} of a predecessor, so that the reported average does not start from zero. */
    void inherit(List<Workload> earlier) {
        window.addAll(earlier.subList(Math.max(0, earlier.size() - WINDOW), earlier.size()));
    }

    /** Takes the loads of the last second, by pool. */
    public void onSample(Map<String, Workload> loads, long nowNanos) {
        window.addLast(loads.entrySet().stream()
                .filter(pool -> config.pools().isEmpty() || config.pools().contains(pool.getKey()))
                .map(Map.Entry::getValue)
                .reduce(Workload.ZERO, Workload::plus));
        if (window.size() > WINDOW) {
            window.removeFirst();
        }
        Workload load = window.stream().reduce(Workload.ZERO, Workload::plus).times(1.0 / WINDOW);
        tracker.report(config.addressPool(), balancer, load, nowNanos + VALIDITY.toNanos());
        config.to().stream()
                .filter(url -> retryAfter.remainingNanos(url, NanoClock.now()) == 0 && busy.add(url))
                .forEach(url -> senders.execute(() -> post(url, load)));
    }

    private void post(URI admin, Workload load) {
        String body = String.format(
                Locale.ROOT,
                "{\"balancer\":\"%s\",\"requests\":%.2f,\"connections\":%.2f,\"bandwidth\":%.0f,\"expires\":\"%ds\"}",
                balancer,
                load.requests(),
                load.connections(),
                load.bandwidth(),
                VALIDITY.toSeconds());
        URI url =
                URI.create(admin.toString().replaceFirst("/+$", "") + "/gtm/pools/" + config.addressPool() + "/demand");
        OutgoingRequest request = http.request(url, VALIDITY, MAX_RESPONSE_BYTES)
                .trusting(config.trusted())
                .postJson(body);
        config.headers().byName().forEach(request::header);
        try {
            OutgoingResponse response = request.send();
            retryAfter.hold(admin, RetryAfter.nanos(response), NanoClock.now());
            onResult(admin, describe(response));
        } catch (IOException | InterruptedException failed) {
            onResult(admin, String.valueOf(failed.getMessage()));
        } finally {
            busy.remove(admin);
        }
    }

    private static @Nullable String describe(OutgoingResponse response) {
        return switch (response.status()) {
            case 200 -> null;
            case 401 -> response.describeStatus() + " (expected: its admin token in token-file)";
            case 404 -> response.describeStatus() + " (expected: a traffic manager that has this address pool)";
            default -> response.describeStatus();
        };
    }

    private void onResult(URI admin, @Nullable String problem) {
        if (senders.isShutdown()) {
            return;
        }
        if (problem != null && failing.add(admin)) {
            LOG.warn("cannot report the demand of address pool {} to {}: {}", config.addressPool(), admin, problem);
        } else if (problem == null && failing.remove(admin)) {
            LOG.info("reporting the demand of address pool {} to {} again", config.addressPool(), admin);
        }
    }

    /** Cancels the requests that are under way. */
    public void close() {
        senders.shutdownNow();
    }
}
