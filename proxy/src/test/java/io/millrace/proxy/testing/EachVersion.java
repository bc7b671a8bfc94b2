package io.millrace.proxy.testing;

import java.io.IOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/** Sends one request without a body over each HTTP version, on a connection of its own. */
public enum EachVersion {
    HTTP_1,
    HTTP_2,

    /** Turns the listener into an https one for the request. */
    HTTP_3;

    public String scheme() {
        return this == HTTP_3 ? "https" : "http";
    }

    /** Header names are in lower case. */
    public record Reply(int status, Map<String, String> headers, String body) {}

    /** {@code headers} are pairs of a lower-case name and a value. */
    public Reply send(TestNode node, String method, String target, String... headers) throws IOException {
        if (this == HTTP_3) {
            node.serveHttp3(true);
            try (Http3Client client = Http3Client.connect(node.web())) {
                Http3Client.Reply reply =
                        client.start(method, target, headers).end().reply();
                return new Reply(Integer.parseInt(reply.status()), reply.headers(), reply.body());
            } finally {
                node.serveHttp3(false);
            }
        }
        if (this == HTTP_2) {
            try (Http2Client client = Http2Client.connect(node.web())) {
                Http2Client.Answer answer = client.headers(1, true, Http2Client.request(method, target, headers))
                        .answer(1);
                return new Reply(Integer.parseInt(answer.status()), answer.fields(), answer.body());
            }
        }
        StringBuilder text = new StringBuilder(method + " " + target + " HTTP/1.1\r\nHost: a\r\n");
        for (int i = 0; i < headers.length; i += 2) {
            text.append(headers[i]).append(": ").append(headers[i + 1]).append("\r\n");
        }
        WireResponse response = node.exchange(text + "\r\n");
        Map<String, String> received = new HashMap<>();
        response.fields().lines().forEach(line -> received.put(line.name().toLowerCase(Locale.ROOT), line.value()));
        return new Reply(response.status(), received, response.text());
    }

    public Reply get(TestNode node, String target, String... headers) throws IOException {
        return send(node, "GET", target, headers);
    }
}
