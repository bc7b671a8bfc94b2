package io.millrace.proxy.lab.state;

import static io.millrace.proxy.lab.state.Probe.ONE_ENDPOINT;
import static io.millrace.proxy.lab.state.Probe.PROXY;
import static io.millrace.proxy.lab.state.Probe.RESPOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.state.Probe.Observer;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;

/** Sockets, connections and requests in progress, and the limits that count them. */
final class ConnectionProbes {
    static final String HTTPS =
            "protocol: https, respond: { body: A }, tls: { certificates: [ { certificate: node.pem, key: node.key } ] }";
    private static final String PATIENT = ", timeouts: { client-idle: 1h, request-body: 1h }";
    private static final String PATIENT_POOL = ONE_ENDPOINT + ", timeouts: { response-head: 1h }";

    private ConnectionProbes() {}

    static List<Probe> all() {
        return List.of(
                new Probe(
                                "Listening sockets",
                                "socket",
                                sample -> socket(sample.front(sample.node()).getHostString() + ":80"))
                        .listener(RESPOND),
                new Probe("Listening sockets", "admin-socket", sample -> socket(sample.node().host + ":9900")),
                new Probe("Open connections", "keep-alive", sample -> connection(sample, sample.connect()))
                        .listener(RESPOND + PATIENT)
                        .removed(),
                new Probe("Open connections", "tls", ConnectionProbes::tlsConnection)
                        .listener(HTTPS + PATIENT)
                        .lostInUpgrade(),
                new Probe("Open connections", "relay", ConnectionProbes::relay)
                        .listener("protocol: tcp, pool: $ID")
                        .pool("endpoints: [ '10.9.0.21:7000' ]"),
                new Probe("Forwarded flows", "flow", ConnectionProbes::flow)
                        .entry("listeners", "bind: '10.8.0.$N:7000', protocol: tcp, forwarding: nat, pool: $ID")
                        .pool("endpoints: [ '10.9.0.21:7000' ], health-check: { type: tcp, timeout: 1m }")
                        .removed()
                        .edited("21:7000", "21:7001"),
                new Probe("Buffered bodies", "upload", ConnectionProbes::upload)
                        .listener(PROXY + PATIENT + ", buffering: on")
                        .pool(ONE_ENDPOINT)
                        .edited("buffering: on", "buffering: off")
                        .observableOnce(),
                new Probe("Counts of connection-limit", "connections", ConnectionProbes::usedConnection)
                        .listener(RESPOND + PATIENT + ", connection-limit: { max: 1 }")
                        .edited("max: 1", "max: 5")
                        .edited(", connection-limit.*?}", ""),
                new Probe("Counts of connection-limit", "connection-rate", ConnectionProbes::usedRate)
                        .listener(RESPOND + ", connection-limit: { rate: 1/h }")
                        .edited("1/h", "5/h")
                        .removed()
                        .lostInUpgrade(),
                new Probe("Counts of concurrency", "concurrency", sample -> heldRequest(sample, 429))
                        .listener(PROXY + ", concurrency-limit: { by: source, max: 1 }")
                        .pool(PATIENT_POOL),
                new Probe("Counts of concurrency", "endpoint-limit", sample -> heldRequest(sample, 503))
                        .pool(PATIENT_POOL + ", limits: { per-endpoint: 1, queue: 0 }"));
    }

    private static Observer socket(String address) throws Exception {
        String script = "ss -Hltne src $1 | grep -o 'ino:[0-9]*'";
        String inode = Shell.HOST.run(script, address);
        return node -> Shell.HOST.run(script, address).equals(inode);
    }

    /** Sends two requests, because a draining connection may still answer one before it closes. */
    private static Observer connection(Sample sample, RawClient client) {
        return unlessClosed(node -> {
            int first = client.exchange(sample.request("/")).status();
            int second = client.exchange(sample.request("/")).status();
            return first == 200 && second == 200;
        });
    }

    private static Observer tlsConnection(Sample sample) throws IOException {
        return connection(sample, Sample.patient(sample.connectWithTls(sample.node())));
    }

    private static Observer relay(Sample sample) throws IOException {
        RawClient client = sample.connect();
        return unlessClosed(node -> client.send("x").readExactly(1)[0] == 'a');
    }

    private static Observer flow(Sample sample) throws IOException {
        Socket socket = sample.lab.closing(sample.lab.forwarded.connect(sample.expand("10.8.0.$N")));
        return unlessClosed(node -> {
            sample.lab.forwarded.ask(socket);
            return true;
        });
    }

    private static Observer upload(Sample sample) throws IOException {
        String body = "x".repeat(1 << 20);
        RawClient client = sample.connect()
                .send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + (body.length() + 1) + "\r\n\r\n" + body);
        return unlessClosed(node -> client.exchange("y").text().equals("A" + body + "y"));
    }

    private static Observer usedConnection(Sample sample) throws IOException {
        assertThat(sample.connect().exchange(sample.request("/")).status()).isEqualTo(200);
        return refusesConnections(sample);
    }

    private static Observer usedRate(Sample sample) throws IOException {
        assertThat(sample.isServedBy("A", sample.node())).isTrue();
        return refusesConnections(sample);
    }

    private static Observer refusesConnections(Sample sample) {
        Observer served = unlessClosed(node -> sample.isServedBy("A", node));
        return node -> !served.isPresent(node);
    }

    private static Observer heldRequest(Sample sample, int refusal) throws IOException {
        sample.connect().send(sample.request("/hold"));
        sample.await("the backend has the request", node -> sample.holdsRequest.getCount() == 0);
        return node -> sample.get(node, "/").status() == refusal;
    }

    /** A closed connection means absence. A silent one, or a missing listener, is a failure. */
    private static Observer unlessClosed(Observer observer) {
        return node -> {
            try {
                return observer.isPresent(node);
            } catch (SocketTimeoutException | ConnectException e) {
                throw e;
            } catch (IOException closed) {
                return false;
            }
        };
    }
}
