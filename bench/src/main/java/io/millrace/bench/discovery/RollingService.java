package io.millrace.bench.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * A Kubernetes API server with one Service in an endless rolling deployment. No pod address is used twice.
 *
 * <p>Threading: any thread. Limits: it keeps every event, about 15 kB each.
 */
@NullMarked
final class RollingService {
    private static final int PODS_PER_SLICE = 100;
    private static final int TERMINATING_PODS = 50;
    private static final Pattern WATCH = Pattern.compile("timeoutSeconds=(\\d+)&resourceVersion=(\\d+)");

    private final int podPort;
    /** The pods of each slice, with whether they are terminating. */
    private final List<Map<Integer, Boolean>> slices = new ArrayList<>();
    /** The index of an event is the resource version before it. */
    private final List<byte[]> events = new ArrayList<>();

    private int added;
    private int terminated;
    private int removed;

    RollingService(int pods, int podPort) {
        this.podPort = podPort;
        while (slices.size() * PODS_PER_SLICE < pods) {
            slices.add(new TreeMap<>());
        }
        for (; added < pods; added++) {
            slices.get(added % slices.size()).put(added, added < TERMINATING_PODS);
        }
        terminated = TERMINATING_PODS;
    }

    void listen(int port) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.setExecutor(Executors.newCachedThreadPool());
        server.createContext("/", this::respond);
        server.start();
    }

    /** In turn, adds a pod, terminates the oldest running one, or removes the oldest one. */
    synchronized void change() {
        int step = events.size() % 3;
        int pod = step == 0 ? added++ : step == 1 ? terminated++ : removed++;
        int slice = pod % slices.size();
        if (step == 2) {
            slices.get(slice).remove(pod);
        } else {
            slices.get(slice).put(pod, step == 1);
        }
        events.add(("{\"type\":\"MODIFIED\",\"object\":" + slice(slice, events.size() + 1) + "}\n").getBytes(UTF_8));
        notifyAll();
    }

    synchronized int changes() {
        return events.size();
    }

    /** Waits until a pod is added, and returns its address and port. */
    synchronized String awaitNewPod() throws InterruptedException {
        int pod = added;
        while (added == pod) {
            wait();
        }
        return address(pod) + ":" + podPort;
    }

    private static String address(int pod) {
        return "127." + (1 + pod / 62_500) + "." + pod / 250 % 250 + "." + (1 + pod % 250);
    }

    private String slice(int index, int version) {
        return """
                {"metadata":{"name":"shop-%d","resourceVersion":"%d"},"addressType":"IPv4",\
                "ports":[{"name":"http","port":%d}],"endpoints":[%s]}""".formatted(
                        index,
                        version,
                        podPort,
                        slices.get(index).entrySet().stream()
                                .map(pod -> endpoint(pod.getKey(), pod.getValue()))
                                .collect(Collectors.joining(",")));
    }

    private static String endpoint(int pod, boolean terminating) {
        return "{\"addresses\":[\"" + address(pod) + "\"],\"conditions\":{\"ready\":" + !terminating
                + ",\"serving\":true,\"terminating\":" + terminating + "},\"zone\":\"zone-" + pod % 3
                + "\",\"targetRef\":{\"kind\":\"Pod\",\"name\":\"shop-" + pod + "\"}}";
    }

    private synchronized String list() {
        List<String> items = new ArrayList<>();
        for (int index = 0; index < slices.size(); index++) {
            items.add(slice(index, events.size()));
        }
        return "{\"metadata\":{\"resourceVersion\":\"" + events.size() + "\"},\"items\":" + items + "}";
    }

    /** Empty if there is none by the deadline. */
    private synchronized byte[] awaitEvent(int version, long endNanos) throws InterruptedException {
        while (version >= events.size() && endNanos - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
        }
        return version < events.size() ? events.get(version) : new byte[0];
    }

    private void respond(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            Matcher watch = WATCH.matcher(exchange.getRequestURI().getQuery());
            if (!watch.find()) {
                exchange.getResponseBody().write(list().getBytes(UTF_8));
                return;
            }
            long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(watch.group(1)));
            for (int version = Integer.parseInt(watch.group(2)); endNanos - System.nanoTime() > 0; version++) {
                exchange.getResponseBody().flush();
                exchange.getResponseBody().write(awaitEvent(version, endNanos));
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }
}
