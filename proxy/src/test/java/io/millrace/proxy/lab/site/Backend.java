package io.millrace.proxy.lab.site;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.net.httpserver.HttpExchange;
import io.millrace.proxy.testing.Pace;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** An application server. Each body follows from its request, so that the user can check every byte. */
record Backend(String name, Outages outages) {
    static final List<String> PRIMARY = List.of("a1", "a2");
    static final List<String> ALL = List.of("a1", "a2", "b1", "b2");

    /** The backend that joins and leaves the registry. */
    static final String SPARE = "b2";

    static final String ANONYMOUS = "anonymous";
    static final int PORT = 8000;

    /** An upload of this size is echoed. */
    static final int LARGE_BYTES = 5 << 20;

    static String host(String name) {
        return "127.0.1." + (ALL.indexOf(name) + 1);
    }

    /** Up to some 40 kB of numbered lines that name {@code subject}. */
    static String body(String subject) {
        return IntStream.range(0, 1 + new Random(subject.hashCode()).nextInt(800))
                .mapToObj(line -> subject + " " + line + "\n")
                .collect(Collectors.joining());
    }

    static String privateBody(String user, String nonce, String upload) {
        return body(user + " " + nonce + " " + upload.hashCode()) + (upload.length() < LARGE_BYTES ? "" : upload);
    }

    void handle(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        String upload = new String(exchange.getRequestBody().readAllBytes(), ISO_8859_1);
        boolean check = path.equals("/health");
        if (!check && outages.has(name, Kind.SLOW)) {
            Pace.pause(Outages.DELAY);
        }
        if (outages.has(name, Kind.FAILING)) {
            exchange.sendResponseHeaders(503, -1);
        } else if (check) {
            exchange.sendResponseHeaders(200, -1);
        } else if (path.startsWith("/pages")) {
            respond(exchange, "public, max-age=1", body(path));
        } else {
            var headers = exchange.getRequestHeaders();
            // Express sends this header with a user's files.
            respond(
                    exchange,
                    "public, max-age=0",
                    privateBody(
                            Objects.toString(
                                    headers.getFirst(headers.containsKey("X-Account") ? "X-Account" : "X-User"),
                                    ANONYMOUS),
                            headers.getFirst(StampFilter.NONCE),
                            upload));
        }
        exchange.close();
    }

    /** Half of the bodies are chunked. All pause halfway, so that events meet bodies under way. */
    private void respond(HttpExchange exchange, String cacheControl, String body) throws IOException {
        byte[] bytes = body.getBytes(ISO_8859_1);
        int half = bytes.length / 2;
        exchange.getResponseHeaders().set("Cache-Control", cacheControl);
        exchange.getResponseHeaders().set("X-Backend", name);
        List<String> stamps = exchange.getRequestHeaders().get(StampFilter.REQUEST_STAMP);
        if (stamps != null) {
            exchange.getResponseHeaders().set(StampFilter.REQUEST_STAMP, String.join(",", stamps));
        }
        exchange.sendResponseHeaders(200, bytes.length % 2 == 0 ? 0 : bytes.length);
        OutputStream out = exchange.getResponseBody();
        out.write(bytes, 0, half);
        out.flush();
        Pace.pause(Duration.ofMillis(50));
        out.write(bytes, half, bytes.length - half);
    }
}
