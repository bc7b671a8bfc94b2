package io.millrace.proxy.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.BindException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/**
 * The switch of the zones: {@code GET /zones} tells which run, {@code POST /zones/NAME/stop} and {@code …/start} change that.
 * {@code …/slow} and {@code …/restore} change their speed. {@code /regions} does the same for the regions.
 *
 * <p>A request that a web page makes is refused, so that no page can switch what runs on this machine.
 */
final class ZoneControl implements AutoCloseable {

    private final List<SampleZone> zones;
    private final List<SampleZone> regions;
    private final HttpServer server;
    private final ExecutorService thread = Executors.newSingleThreadExecutor(Loopback.daemon("control"));

    private ZoneControl(List<SampleZone> zones, List<SampleZone> regions, HttpServer server) {
        this.zones = zones;
        this.regions = regions;
        this.server = server;
    }

    static ZoneControl open(int port, List<SampleZone> zones, List<SampleZone> regions) throws IOException {
        try {
            ZoneControl control = new ZoneControl(zones, regions, HttpServer.create(Loopback.address(port), 0));
            control.server.setExecutor(control.thread);
            control.server.createContext("/", control::answer);
            control.server.start();
            return control;
        } catch (BindException taken) {
            throw new BindException("127.0.0.1:" + port + ": " + taken.getMessage());
        }
    }

    @Override
    public void close() {
        server.stop(0);
        thread.shutdownNow();
    }

    private enum Action {
        STOP,
        START,
        SLOW,
        RESTORE
    }

    private record Answer(int status, String text) {}

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            Answer answer = exchange.getRequestHeaders().containsKey("Origin")
                    ? new Answer(403, "not for web pages\n")
                    : answer(
                            exchange.getRequestMethod(),
                            exchange.getRequestURI().getPath());
            byte[] body = answer.text.getBytes(UTF_8);
            exchange.sendResponseHeaders(answer.status, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private Answer answer(String method, String path) {
        return path.startsWith("/regions")
                ? answer(method, path, "/regions", regions)
                : answer(method, path, "/zones", zones);
    }

    private static Answer answer(String method, String path, String root, List<SampleZone> zones) {
        if (path.equals(root)) {
            return method.equals("GET") ? new Answer(200, states(zones)) : new Answer(405, "expected: GET\n");
        }
        for (SampleZone zone : zones) {
            for (Action action : Action.values()) {
                if (path.equals(root + "/" + zone.name() + "/" + action.name().toLowerCase(Locale.ROOT))) {
                    return method.equals("POST")
                            ? turn(zone, action, zones)
                            : new Answer(405, "expected: POST, as in curl -X POST\n");
                }
            }
        }
        return new Answer(
                404, "expected: " + root + " or " + root + "/NAME/stop, /start, /slow or /restore\n" + states(zones));
    }

    private static Answer turn(SampleZone zone, Action action, List<SampleZone> zones) {
        try {
            switch (action) {
                case STOP -> zone.stop();
                case START -> zone.start();
                case SLOW -> zone.slow(true);
                case RESTORE -> zone.slow(false);
            }
            return new Answer(200, states(zones));
        } catch (IOException failed) {
            return new Answer(500, failed.getMessage() + "\n");
        }
    }

    private static String states(List<SampleZone> zones) {
        return zones.stream()
                .map(zone -> zone.name() + " " + zone.state() + "\n")
                .collect(Collectors.joining());
    }
}
