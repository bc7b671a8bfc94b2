package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSocket;

/**
 * A client of one listener. A request is written as {@code [METHOD] [HOST]/TARGET [HEADER:VALUE]...}. Its outcome is the
 * app of the {@link EchoPod} that served it, or else the status.
 */
record Client(String address, int port, boolean secure) {
    private static final String DEFAULT_HOST = "lab.test";

    record Request(String method, String host, String target, List<String> headers) {
        static Request parse(String text) {
            List<String> words = new ArrayList<>(List.of(text.strip().split(" +", -1)));
            String method = words.get(0).contains("/") ? "GET" : words.remove(0);
            String url = words.remove(0);
            int slash = url.indexOf('/');
            return new Request(
                    method, slash == 0 ? DEFAULT_HOST : url.substring(0, slash), url.substring(slash), words);
        }

        String head() {
            return method + " " + target + " HTTP/1.1\r\nHost: " + host + "\r\n"
                    + headers.stream().map(header -> header + "\r\n").collect(Collectors.joining()) + "\r\n";
        }
    }

    RawClient connect(String serverName) throws IOException {
        InetSocketAddress listener = new InetSocketAddress(address, port);
        return secure ? RawClient.over(TlsClients.connect(listener, serverName)) : RawClient.connect(listener);
    }

    WireResponse send(String text) throws IOException {
        Request request = Request.parse(text);
        try (RawClient connection = connect(request.host())) {
            return connection.send(request.head()).response(request.method());
        }
    }

    static String outcome(WireResponse response) {
        return response.status() == 200 && response.fields().has("app")
                ? response.fields().one("app")
                : Integer.toString(response.status());
    }

    /**
     * Checks each line {@code REQUEST -> OUTCOME [HEADER:VALUE]...}. The values of a header are joined with commas and
     * without spaces, and a missing header is empty. {@code |} separates alternatives.
     */
    void expect(String table) throws IOException {
        check(() -> expectHere(table));
        Client twin = new Client(LoadBalancers.twin(address), port, secure);
        if (!twin.equals(this)) {
            assertThatCode(() -> Eventually.eventually(() -> twin.expectHere(table)))
                    .as("the other replica")
                    .doesNotThrowAnyException();
        }
    }

    private void expectHere(String table) throws IOException {
        for (String line : table.lines().toList()) {
            String[] sides = line.split(" -> +", 2);
            List<String> expected = List.of(sides[1].split(" +", -1));
            WireResponse response = send(sides[0]);
            assertThat(outcome(response))
                    .as("%s", line)
                    .isIn(List.of(expected.get(0).split("\\|", -1)));
            for (String header : expected.subList(1, expected.size())) {
                String[] parts = header.split(":", 2);
                assertThat(String.join(",", response.fields().all(parts[0])).replace(" ", ""))
                        .as("%s of %s", parts[0], line)
                        .isIn(List.of(parts[1].split("\\|", -1)));
            }
        }
    }

    void expectCertificate(String serverName, X509Bundle expected) throws IOException {
        try (SSLSocket socket = TlsClients.connect(new InetSocketAddress(address, port), serverName)) {
            assertThat(socket.getSession().getPeerCertificates()[0]).isEqualTo(expected.getCertificate());
        }
    }

    /** Checks that the listener ends a TLS handshake without an alert. */
    void expectSilentClose(String serverName) {
        assertThatThrownBy(() -> connect(serverName).close(), "a connection for %s to %s", serverName, this)
                .hasRootCauseInstanceOf(EOFException.class);
    }

    /** Checks that the connection or its TLS handshake fails, and does not merely hang. */
    void expectRefusal(String serverName) {
        check(() -> assertThatThrownBy(() -> connect(serverName).close(), "a connection for %s to %s", serverName, this)
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(SocketTimeoutException.class));
    }

    /** On a real node, the other replica, kube-proxy and the load balancer can lag behind the status. */
    private void check(Eventually.Check check) {
        assertThatCode(address.startsWith(RealNode.LOAD_BALANCERS) ? () -> Eventually.eventually(check) : check::run)
                .doesNotThrowAnyException();
    }
}
