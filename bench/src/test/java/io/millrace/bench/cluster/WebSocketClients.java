package io.millrace.bench.cluster;

import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * TLS WebSockets to a {@link WebSocketBackend}, which never reconnect. The arguments are the URL, the CA's file and a hosts
 * file. Each input line is a number of sockets to add. Then all send a message, and the distinct responses are printed.
 */
final class WebSocketClients implements WebSocket.Listener {
    private final BlockingQueue<String> responses = new LinkedBlockingQueue<>();

    public static void main(String[] arguments) throws Exception {
        System.setProperty("jdk.net.hosts.file", arguments[2]);
        HttpClient http = HttpClient.newBuilder()
                .proxy(HttpClient.Builder.NO_PROXY)
                .sslContext(trusting(Path.of(arguments[1])))
                .build();
        WebSocketClients clients = new WebSocketClients();
        List<WebSocket> sockets = new ArrayList<>();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            for (int i = Integer.parseInt(line); i > 0; i--) {
                sockets.add(http.newWebSocketBuilder()
                        .buildAsync(URI.create(arguments[0]), clients)
                        .join());
            }
            for (WebSocket socket : sockets) {
                socket.sendText("from", true).join();
            }
            Set<String> distinct = new TreeSet<>();
            for (int i = 0; i < sockets.size(); i++) {
                distinct.add(clients.responses.take());
            }
            System.out.println(String.join(", ", distinct));
        }
    }

    private static SSLContext trusting(Path ca) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        try (InputStream in = Files.newInputStream(ca)) {
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    @Override
    public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
        responses.add(text.toString());
        socket.request(1);
        return null;
    }

    @Override
    public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
        responses.add("closed with " + status);
        return null;
    }

    @Override
    public void onError(WebSocket socket, Throwable error) {
        responses.add(error.toString());
    }
}
