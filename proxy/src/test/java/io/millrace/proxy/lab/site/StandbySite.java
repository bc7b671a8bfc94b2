package io.millrace.proxy.lab.site;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.udp.NameServer;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executors;
import org.jspecify.annotations.NullMarked;

/** Nodes, a name server, and a primary and a standby that count writes, on fixed ports of an {@link OwnNetwork}. */
@NullMarked
final class StandbySite implements Closeable {
    static final String PRIMARY = "primary";
    static final String STANDBY = "standby";
    static final String DNS = "name-server";
    static final List<String> SERVERS = List.of(PRIMARY, STANDBY);

    /** A pool of its own, because only a pool without a TCP listener fails open. */
    static final String HTTP_POOL = "api";

    static final String TCP_POOL = "db";
    static final List<String> POOLS = List.of(HTTP_POOL, TCP_POOL);

    final History history = new History();
    final Writes writes = new Writes();
    final Background threads = new Background();
    final List<StandbyNode> nodes = new ArrayList<>();
    private final Outages outages = new Outages();
    private final NameServer nameServer = new NameServer();
    private final Deque<Closeable> started = new ArrayDeque<>(List.of(nameServer::close, threads::close));
    private int silences;

    StandbySite() throws IOException {}

    static String address(String server) {
        return "127.0.1." + (SERVERS.indexOf(server) + 1);
    }

    static String hostName(String server) {
        return server + ".example.test";
    }

    /** Of the pool's listener, and of its servers. */
    static int port(String pool) {
        return pool.equals(HTTP_POOL) ? 80 : 5432;
    }

    /** Starts everything but the nodes. */
    void prepare(Path directory, StandbyPlan plan) throws IOException {
        for (String server : SERVERS) {
            nameServer.knows(hostName(server), address(server));
            for (String pool : POOLS) {
                serve(server, pool);
            }
        }
        for (String name : plan.nodes()) {
            StandbyNode node = new StandbyNode(directory, name, plan, nameServer.address());
            started.push(node);
            nodes.add(node);
        }
    }

    private void serve(String server, String pool) throws IOException {
        HttpServer http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 512);
        http.createContext("/", exchange -> handle(server, pool, exchange));
        http.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        http.start();
        started.push(() -> http.stop(0));
        InetSocketAddress front = new InetSocketAddress(address(server), port(pool));
        Link link = new Link(front, http.getAddress(), () -> false, threads);
        started.push(link);
        outages.add(server + pool, link);
    }

    private void handle(String server, String pool, HttpExchange exchange) throws IOException {
        try (exchange) {
            if (exchange.getRequestMethod().equals("POST")) {
                String[] write = new String(exchange.getRequestBody().readAllBytes(), ISO_8859_1).split(" ", 2);
                writes.received.add(
                        new Writes.Received(Long.parseLong(write[0]), write[1], pool, server, history.nowMillis()));
            }
            if (outages.has(server + pool, Kind.SILENT)) {
                Poll.until(() -> server + " responds again", () -> !outages.has(server + pool, Kind.SILENT));
                return;
            }
            exchange.sendResponseHeaders(200, server.length());
            exchange.getResponseBody().write(server.getBytes(ISO_8859_1));
        }
    }

    /** Keeps the event's servers dead or silent while {@code step} runs. */
    void duringOutage(Event event, History.Step step) throws Exception {
        history.during(event.kind(), event.targets(), () -> {
            if (event.target().equals(DNS)) {
                countSilences(1);
                step.run();
                countSilences(-1);
            } else {
                List<String> links = event.targets().stream()
                        .flatMap(server -> POOLS.stream().map(pool -> server + pool))
                        .toList();
                Event atLinks = new Event(event.startMillis(), event.lengthMillis(), event.kind(), links);
                outages.begin(atLinks);
                step.run();
                outages.end(atLinks);
            }
        });
    }

    private synchronized void countSilences(int change) {
        silences += change;
        if (silences > 0) {
            nameServer.fallsSilent();
        } else {
            nameServer.respondsAgain();
        }
    }

    StandbyNode node(String name) {
        return nodes.get(Site.NODES.indexOf(name));
    }

    @Override
    public void close() throws IOException {
        while (!started.isEmpty()) {
            started.pop().close();
        }
    }
}
