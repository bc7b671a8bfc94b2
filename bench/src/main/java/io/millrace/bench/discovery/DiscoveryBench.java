package io.millrace.bench.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.bench.compare.host.PauseLog;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** Measures a node process that follows a {@link RollingService}. {@code bench/discovery.sh} describes the method. */
@NullMarked
public final class DiscoveryBench {
    private static final int POD_PORT = 8000;
    private static final int API_PORT = 8001;
    private static final String WEB = "http://127.0.0.1:8080/";
    private static final String ADMIN = "http://127.0.0.1:9900";
    private static final int SCRAPE_SECONDS = 15;
    private static final int DELAY_SAMPLES = 50;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(2);
    private final LongAdder requests = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final RollingService service;
    private final ProcessHandle node;
    private final Path safepointLog;
    private List<String> metrics = List.of();

    private DiscoveryBench(RollingService service, ProcessHandle node, Path safepointLog) {
        this.safepointLog = safepointLog;
        this.service = service;
        this.node = node;
    }

    /** Arguments: the node's process id, seconds, endpoints, changes a second, the node's safepoint log. */
    public static void main(String[] args) {
        try {
            RollingService service = new RollingService(Integer.parseInt(args[2]), POD_PORT);
            service.listen(API_PORT);
            new DiscoveryBench(
                            service, ProcessHandle.of(Long.parseLong(args[0])).orElseThrow(), Path.of(args[4]))
                    .run(Integer.parseInt(args[1]), Integer.parseInt(args[2]), Integer.parseInt(args[3]));
            System.exit(0);
        } catch (IOException | InterruptedException | RuntimeException e) {
            System.err.println("the benchmark failed: " + e);
            System.exit(1);
        }
    }

    private void run(int seconds, int endpoints, int rate) throws IOException, InterruptedException {
        awaitOk(ADMIN + "/ready?pool=shop");
        var unusedLoad = timers.scheduleAtFixedRate(this::request, 0, 10, TimeUnit.MILLISECONDS);
        System.out.println("phase    second  CPU %  paused %  longest pause ms  resident MB  series  endpoints up");
        measure("warm-up", 0, 2 * SCRAPE_SECONDS);
        double idleCores = measure("idle", 0, 2 * SCRAPE_SECONDS);
        if (sum("millrace_discovery_endpoints") != endpoints) {
            throw new IOException("the node does not have all " + endpoints + " endpoints");
        }
        double updates = -sum("millrace_discovery_updates_total");
        double updateSeconds = -sum("millrace_discovery_update_seconds_total");
        var unusedChanges = timers.scheduleAtFixedRate(service::change, 0, 1_000_000 / rate, TimeUnit.MICROSECONDS);
        double cores = 0;
        for (int second = 0; second < seconds; second += 60) {
            int length = Math.min(60, seconds - second);
            cores += measure("changes", second, length) * length / seconds;
        }
        updates += sum("millrace_discovery_updates_total");
        updateSeconds += sum("millrace_discovery_update_seconds_total");
        int changes = service.changes();
        System.out.printf(
                "%d changes in %.0f updates of %.1f ms: %.2f ms for each change%n",
                changes, updates, 1e3 * updateSeconds / updates, 1e3 * updateSeconds / changes);
        System.out.printf(
                "process CPU %.1f %% of a core, idle %.1f %%: %.2f ms for each change%n",
                100 * cores, 100 * idleCores, 1e3 * (cores - idleCores) / rate);
        System.out.printf("live heap %.0f MB%n", liveHeapBytes() / 0x1p20);
        measureDelay();
        System.out.printf("%d of %d requests failed%n", failures.sum(), requests.sum());
    }

    /** Prints one row, and returns the cores that the node has used. */
    private double measure(String phase, int from, int seconds) throws IOException, InterruptedException {
        long beganNanos = System.nanoTime();
        Duration cpuBefore = cpu();
        int logged = Files.readString(safepointLog).length();
        for (int second = 0; second < seconds; second += SCRAPE_SECONDS) {
            long dueNanos = beganNanos + TimeUnit.SECONDS.toNanos(Math.min(seconds, second + SCRAPE_SECONDS));
            TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
            metrics = get(ADMIN + "/metrics")
                    .body()
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .toList();
        }
        double cores = (double) cpu().minus(cpuBefore).toNanos() / (System.nanoTime() - beganNanos);
        long residentBytes = residentBytes();
        PauseLog pauses = PauseLog.parse(Files.readString(safepointLog).substring(logged), 0);
        System.out.printf(
                "%-8s %6d %6.1f %9.1f %17.0f %12.0f %7d %13d%n",
                phase,
                from + seconds,
                100 * cores,
                100.0 * pauses.totalNanos() / (System.nanoTime() - beganNanos),
                pauses.longestNanos() / 1e6,
                residentBytes / 0x1p20,
                metrics.size(),
                metrics.stream()
                        .filter(line -> line.startsWith("millrace_endpoint_health{") && line.endsWith(" 1"))
                        .count());
        return cores;
    }

    /** It has its own phase, because polling the admin API costs the node CPU time. */
    private void measureDelay() throws IOException, InterruptedException {
        List<Long> millis = new ArrayList<>();
        for (int sample = 0; sample < DELAY_SAMPLES; sample++) {
            // Otherwise each sample would begin just after an update.
            TimeUnit.MILLISECONDS.sleep(sample * 10L);
            String pod = service.awaitNewPod();
            long beganNanos = System.nanoTime();
            awaitOk(ADMIN + "/pools/shop/endpoints/" + pod);
            millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos));
        }
        Collections.sort(millis);
        System.out.printf(
                "delay of %d new endpoints: median %d ms, longest %d ms%n",
                DELAY_SAMPLES, millis.get(DELAY_SAMPLES / 2), millis.get(DELAY_SAMPLES - 1));
    }

    private void request() {
        requests.increment();
        if (!isOk(WEB)) {
            failures.increment();
        }
    }

    private void awaitOk(String url) throws IOException, InterruptedException {
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!isOk(url)) {
            if (!node.isAlive() || System.nanoTime() - endNanos > 0) {
                throw new IOException("no status 200 from " + url);
            }
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }

    private boolean isOk(String url) {
        try {
            return get(url).statusCode() == 200;
        } catch (IOException | InterruptedException noResponse) {
            return false;
        }
    }

    private HttpResponse<String> get(String url) throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(URI.create(url))
                        .timeout(Duration.ofSeconds(30))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private double sum(String metric) {
        return metrics.stream()
                .filter(line -> line.startsWith(metric + " ") || line.startsWith(metric + "{"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    private Duration cpu() {
        return node.info().totalCpuDuration().orElseThrow();
    }

    private long residentBytes() throws IOException {
        String status = Files.readString(Path.of("/proc/" + node.pid() + "/status"));
        return 1024 * Long.parseLong(status.replaceFirst("(?s).*VmRSS:\\s*(\\d+).*", "$1"));
    }

    /** The histogram follows a full collection, which would lower the resident memory of later rows. */
    private long liveHeapBytes() throws IOException {
        Process jcmd = new ProcessBuilder(
                        System.getProperty("java.home") + "/bin/jcmd", "" + node.pid(), "GC.class_histogram")
                .start();
        String histogram = new String(jcmd.getInputStream().readAllBytes(), UTF_8).strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }
}
