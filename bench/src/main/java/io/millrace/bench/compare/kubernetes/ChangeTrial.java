package io.millrace.bench.compare.kubernetes;

import com.sun.net.httpserver.HttpServer;
import io.millrace.bench.compare.host.Proc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** Measures one contender while routes are added and pods are replaced, under a light steady load. */
@NullMarked
final class ChangeTrial {

    private static final long POLL_MILLIS = 10;
    private static final long LOAD_MILLIS = 50;
    private static final long QUIET_MILLIS = 400;
    private static final long SERIES_NANOS = TimeUnit.SECONDS.toNanos(25);
    private static final int IDLE_SECONDS = 10;

    /** Leases are renewed all the time. */
    private static final int IDLE_WRITES = 3;

    /** The mean of one change. */
    private record Cost(String what, double cpuMillis, double seconds) {}

    private final List<Cost> costs = new ArrayList<>();
    private final Programs programs;
    private final Cluster cluster;
    private final Process proxy;
    private final Map<String, String> figures = new LinkedHashMap<>();
    private final AtomicInteger sent = new AtomicInteger();
    private final AtomicInteger failed = new AtomicInteger();
    private long residentBytes;

    ChangeTrial(Programs programs, Cluster cluster, Process proxy) {
        this.programs = programs;
        this.cluster = cluster;
        this.proxy = proxy;
    }

    /** Every pod responds with its own address. */
    static HttpServer startPods() throws IOException {
        HttpServer pods = HttpServer.create(new InetSocketAddress(Cluster.POD_PORT), 0);
        pods.createContext("/", exchange -> {
            try (exchange) {
                exchange.getResponseHeaders()
                        .add("Pod", exchange.getLocalAddress().getAddress().getHostAddress());
                exchange.sendResponseHeaders(200, -1);
            }
        });
        pods.start();
        return pods;
    }

    /** Returns the figures by their titles. The Services for the new routes must exist. */
    Map<String, String> run(int routes, int warmup, int changes) throws Exception {
        long beganNanos = System.nanoTime();
        programs.await("the routes", 100, () -> serves(routes - 1, routes - 1));
        put("Start until the routes serve, s", (System.nanoTime() - beganNanos) / 1e9);
        programs.await("a status", 500, () -> !cluster.status(routes - 1).isEmpty());
        programs.await("the end of the status writes", 0, () -> {
            long before = cluster.revision();
            // Measuring window: the API server's writes in this time are counted.
            Thread.sleep(2_000);
            return cluster.revision() - before <= IDLE_WRITES;
        });

        Cluster.forSites(0, routes, site -> programs.await("every route", POLL_MILLIS, () -> serves(site, site)));

        int added;
        ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
        try {
            var unused = load.scheduleAtFixedRate(() -> request(routes), 0, LOAD_MILLIS, TimeUnit.MILLISECONDS);
            for (int round = 0; round < warmup; round++) {
                addRoute(routes);
                replacePod(round % 2 == 0 ? changes + 1 : 0);
                cluster.removeRoute(routes);
                programs.await("the end of a route", POLL_MILLIS, () -> !serves(routes, routes));
            }
            awaitQuiet();
            added = measure("New route", changes, change -> addRoute(routes + change));
            measure("New pod", changes, change -> replacePod(change + 1));
            double before = cpuMillis();
            // Measuring window for the CPU time without changes.
            Thread.sleep(1_000L * IDLE_SECONDS);
            double steady = (cpuMillis() - before) / IDLE_SECONDS;
            put("CPU time without changes, ms/s", steady);
            costs.forEach(
                    each -> put(each.what() + ", CPU time above that, ms", each.cpuMillis() - steady * each.seconds()));
        } finally {
            load.shutdown();
            load.awaitTermination(10, TimeUnit.SECONDS);
        }
        put("Largest resident memory, MB", residentBytes / 1e6);
        figures.put("Failed requests", failed + " of " + sent);
        programs.stop(proxy);
        cluster.replacePod(0, 0);
        Cluster.forSites(routes, routes + added, cluster::removeRoute);
        return figures;
    }

    private void replacePod(int pod) throws Exception {
        cluster.replacePod(0, pod);
        programs.await("a new pod", POLL_MILLIS, () -> serves(0, pod));
    }

    private void addRoute(int site) throws Exception {
        cluster.addRoute(site);
        programs.await("a new route", POLL_MILLIS, () -> serves(site, site));
    }

    /** Returns how many changes it had time for. */
    private int measure(String what, int changes, Cluster.SiteTask change) throws Exception {
        double[] millis = new double[changes];
        double before = cpuMillis();
        int done = 0;
        long firstNanos = System.nanoTime();
        for (; done < changes && System.nanoTime() - firstNanos < SERIES_NANOS; done++) {
            long beganNanos = System.nanoTime();
            change.run(done);
            millis[done] = (System.nanoTime() - beganNanos) / 1e6;
            awaitQuiet();
            residentBytes = Math.max(residentBytes, Proc.residentBytes(proxy.pid()));
        }
        Arrays.sort(millis, 0, done);
        figures.put(what + ", changes measured", Integer.toString(done));
        put(what + " serves, median, ms", millis[done / 2]);
        put(what + " serves, slowest, ms", millis[done - 1]);
        Cost cost = new Cost(what, (cpuMillis() - before) / done, (System.nanoTime() - firstNanos) / 1e9 / done);
        costs.add(cost);
        put(what + ", all CPU time until quiet, ms", cost.cpuMillis());
        return done;
    }

    /** Status writes and their watch events belong to a change too. */
    private void awaitQuiet() throws Exception {
        programs.await("the proxy to become idle", 0, () -> {
            double before = cpuMillis();
            // Measuring window: idle means under a quarter of a core during it.
            Thread.sleep(QUIET_MILLIS);
            return cpuMillis() - before < QUIET_MILLIS / 4.0;
        });
    }

    private double cpuMillis() {
        return 1_000 * Proc.cpuTime(proxy.pid()).seconds();
    }

    private void put(String title, double value) {
        figures.put(title, String.format(Locale.ROOT, value < 10 ? "%.1f" : "%.0f", value));
    }

    /** Every second request goes to the site whose pod is replaced. */
    private void request(int routes) {
        int number = sent.getAndIncrement();
        try {
            if (!response(number % 2 == 0 ? 0 : number % routes).startsWith("HTTP/1.1 200 ")) {
                failed.incrementAndGet();
            }
        } catch (IOException e) {
            failed.incrementAndGet();
        }
    }

    private static boolean serves(int site, int pod) throws IOException {
        return response(site).contains("Pod: " + Cluster.pod(pod) + "\r\n");
    }

    private static String response(int site) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), Cluster.GATEWAY_PORT)) {
            socket.setSoTimeout(5_000);
            String request = "GET / HTTP/1.1\r\nHost: " + Cluster.host(site) + "\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }
}
