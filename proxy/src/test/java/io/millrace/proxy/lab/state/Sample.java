package io.millrace.proxy.lab.state;

import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** One copy of a probe's state, with its own listener, backends A and B, and source. */
final class Sample {
    /** All samples use a node at once, while it still loads its classes. */
    private static final int READ_MILLIS = 60_000;

    final Probe probe;
    final Probe.@Nullable Mistake mistake;
    final boolean withdrawn;
    final StateLab lab;
    final String id;
    private final int number;

    /** The status with which backend A responds. */
    volatile int status = 200;
    /** What the source serves; null while it is down. */
    volatile @Nullable String published;

    final Semaphore workers = new Semaphore(2, true);
    final CountDownLatch holdsRequest = new CountDownLatch(1);

    Sample(Probe probe, Probe.@Nullable Mistake mistake, boolean withdrawn, StateLab lab, int number) {
        this.probe = probe;
        this.mistake = mistake;
        this.withdrawn = withdrawn;
        this.lab = lab;
        this.number = number;
        id = probe.name + "-" + number;
    }

    String expand(String text) {
        return text.replace("$ID", id)
                .replace("$A", "127.1.$N.1")
                .replace("$B", "127.1.$N.2")
                .replace("$SOURCE", "http://127.1.$N.3:8000")
                .replace("$N", Integer.toString(number));
    }

    /** Empty if it has no entry in that list. */
    String entry(String list, StateNode node, boolean mistaken) {
        String entry = probe.entries.getOrDefault(list, "");
        if (mistaken && mistake != null) {
            entry = entry.replaceAll(mistake.regex(), Matcher.quoteReplacement(mistake.replacement()));
        }
        return expand(entry.replace("$FRONT", front(node).getHostString()));
    }

    InetSocketAddress front(StateNode node) {
        return new InetSocketAddress(expand("127.1.$N." + node.number), 80);
    }

    StateNode node() {
        return lab.nodes.get(0);
    }

    /** A connection that stays open for the run. */
    RawClient connect() throws IOException {
        return lab.closing(open(node()));
    }

    private RawClient open(StateNode node) throws IOException {
        return patient(socket(node));
    }

    private Socket socket(StateNode node) throws IOException {
        Socket socket = new Socket(front(node).getAddress(), 80);
        socket.setSoTimeout(READ_MILLIS);
        return socket;
    }

    SSLSocket connectWithTls(StateNode node) throws IOException {
        return TlsClients.secure(lab.closing(socket(node)), id + ".test");
    }

    static RawClient patient(Socket socket) throws IOException {
        RawClient client = RawClient.over(socket);
        socket.setSoTimeout(READ_MILLIS);
        return client;
    }

    String request(String path, String... headers) {
        return "GET %s HTTP/1.1\r\nHost: %s.test\r\n%s\r\n"
                .formatted(
                        path, id, Stream.of(headers).map(each -> each + "\r\n").collect(Collectors.joining()));
    }

    WireResponse get(StateNode node, String path, String... headers) throws IOException {
        try (RawClient client = open(node)) {
            return client.exchange(request(path, headers));
        }
    }

    boolean isServedBy(String backend, StateNode node) throws IOException {
        return get(node, "/").text().equals(backend);
    }

    void post(String path, String json) {
        node().post(expand(path), expand(json));
    }

    String read(StateNode node, String path, String pointer) {
        return node.get(expand(path)).at(pointer).asString();
    }

    void await(String what, Probe.Observer condition) {
        lab.nodes.forEach(node -> node.await(what, condition));
    }

    @Override
    public String toString() {
        return id + (mistake == null ? "" : ", " + mistake) + (withdrawn ? ", withdrawn" : "");
    }
}
