package io.millrace.proxy.cli.warmup;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.net.quic.QuicRouter;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeStartException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Plays failovers on the sample node: a burst of new clients, steady load, the loss of the primary zone and its return.
 * Each episode starts a new node, because a standby also takes the branches of a first request.
 */
@NullMarked
final class SampleTraffic implements AutoCloseable {

    /** More than a worker accepts at once. */
    private static final int CLIENTS = 72;

    /** One protocol of one listener. */
    record Episode(String name, Config config, Client.Factory clients) {}

    /** Decides when traffic may be sent. */
    interface Pace {

        /** Waits until the next requests may be sent. */
        void await();

        boolean isOver();
    }

    private final Backends backends;
    private final SampleConfig site;
    private final Connections connections;
    private final SplittableRandom random = new SplittableRandom(1);
    private @Nullable Http3Clients http3;

    SampleTraffic(Backends backends, SampleConfig site) {
        this.backends = backends;
        this.site = site;
        connections = new Connections(site.certificate(), Client.TIMEOUT_MILLIS);
    }

    List<Episode> episodes(Shape.Listener listener) throws IOException, NodeStartException, GeneralSecurityException {
        Config config = site.config(listener);
        String name = listener.protocol().word();
        if (listener.protocol() == Protocol.UDP) {
            return List.of(new Episode(name, config, UdpClient::connect));
        }
        List<String> authorizations = new ArrayList<>();
        for (Shape.Route route : listener.routes()) {
            authorizations.add(site.authorization(route));
        }
        List<Request> requests = Request.samples(authorizations, 200);
        List<Episode> all = new ArrayList<>();
        all.add(new Episode(name, config, Http1Client.factory(connections, listener, requests)));
        if (listener.http2()) {
            all.add(new Episode("HTTP/2", config, Http2Client.factory(connections, listener, requests)));
        }
        if (listener.http3() && QuicRouter.unavailability() == null) {
            Http3Clients clients = http3 == null ? new Http3Clients(site.certificate()) : http3;
            http3 = clients;
            all.add(new Episode("HTTP/3", config, node -> clients.connect(node, requests)));
        }
        return List.copyOf(all);
    }

    /** Sends about {@code requests} requests, and returns the share that was served. */
    double play(Episode episode, int requests, Pace pace) throws IOException, NodeStartException {
        backends.setPrimaryUp(true);
        Node node = Node.start(episode.config());
        List<Client> clients = new ArrayList<>();
        try {
            InetSocketAddress address = node.addresses("sample").get(0);
            int sent = 0;
            int served = 0;
            for (int third = 1; third <= 3; third++) {
                backends.setPrimaryUp(third != 2);
                int batch = Math.min(CLIENTS, requests / 10);
                for (; sent < requests * third / 3 && !pace.isOver(); batch = 1 << random.nextInt(6)) {
                    pace.await();
                    while (clients.size() < batch) {
                        clients.add(episode.clients().connect(address));
                    }
                    List<Client> active = clients.subList(0, batch);
                    send(active, pace);
                    served += count(active, pace, Client::receive);
                    sent += batch;
                }
            }
            // Some clients leave before their first request, and some before the response.
            send(clients.subList(0, Math.min(4, clients.size())), pace);
            episode.clients().connect(address).close();
            return (double) served / sent;
        } finally {
            clients.forEach(Client::close);
            node.stop(Duration.ofMillis(20));
        }
    }

    private static void send(List<Client> clients, Pace pace) {
        count(clients, pace, client -> {
            client.send();
            return true;
        });
    }

    private interface Step {
        boolean run(Client client) throws IOException;
    }

    /** Counts the clients for which the step succeeds, and removes those whose connections have ended. */
    private static int count(List<Client> clients, Pace pace, Step step) {
        int succeeded = 0;
        for (int i = clients.size() - 1; i >= 0 && !pace.isOver(); i--) {
            try {
                succeeded += step.run(clients.get(i)) ? 1 : 0;
            } catch (IOException ended) {
                clients.remove(i).close();
            }
        }
        return succeeded;
    }

    @Override
    public void close() {
        connections.close();
        if (http3 != null) {
            http3.close();
        }
    }
}
