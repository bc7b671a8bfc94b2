package io.millrace.proxy.feature.capacity;

import io.millrace.healthcheck.http.EnvironmentProxy;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.net.tls.TrustedCas;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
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

    private final DemandReportConfig config;
    private final String balancer;
    private final DemandTracker tracker;
    private final Deque<Workload> window = new ConcurrentLinkedDeque<>();
    private final Set<URI> busy = ConcurrentHashMap.newKeySet();
    private final Set<URI> failing = ConcurrentHashMap.newKeySet();
    private @Nullable HttpClient client;
    private volatile boolean closed;

    public DemandReporter(DemandReportConfig config, String balancer, DemandTracker tracker) {
        this.config = config;
        // The default node name is the host name, which may hold anything.
        this.balancer = balancer.replaceAll("[^A-Za-z0-9._-]", "-");
        this.tracker = tracker;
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
        config.to().stream().filter(busy::add).forEach(url -> post(url, load));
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
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(
                        admin.toString().replaceFirst("/+$", "") + "/gtm/pools/" + config.addressPool() + "/demand"))
                .timeout(VALIDITY)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        EnvironmentProxy.headers(admin).forEach(request::setHeader);
        config.headers().byName().forEach(request::setHeader);
        var unused = client().sendAsync(request.build(), HttpResponse.BodyHandlers.discarding())
                .whenComplete((response, failure) -> {
                    onResult(admin, failure != null ? describe(failure) : describe(response.statusCode()));
                    busy.remove(admin);
                });
    }

    private static String describe(Throwable failure) {
        return (failure.getCause() == null ? failure : failure.getCause())
                .getClass()
                .getSimpleName();
    }

    private static @Nullable String describe(int status) {
        return switch (status) {
            case 200 -> null;
            case 401 -> "status 401 (expected: its admin token in token-file)";
            case 404 -> "status 404 (expected: a traffic manager that has this address pool)";
            default -> "status " + status;
        };
    }

    private void onResult(URI admin, @Nullable String problem) {
        if (closed) {
            return;
        }
        if (problem != null && failing.add(admin)) {
            LOG.warn(
                    "cannot report the demand of address pool {} to {}{}: {}",
                    config.addressPool(),
                    admin,
                    EnvironmentProxy.describe(admin),
                    problem);
        } else if (problem == null && failing.remove(admin)) {
            LOG.info("reporting the demand of address pool {} to {} again", config.addressPool(), admin);
        }
    }

    /** Ignores the results of requests that are under way. */
    public void close() {
        closed = true;
    }

    private HttpClient client() {
        if (client == null) {
            HttpClient.Builder builder =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(VALIDITY);
            client = (config.trusted().isEmpty() ? builder : builder.sslContext(TrustedCas.context(config.trusted())))
                    .build();
        }
        return client;
    }
}
