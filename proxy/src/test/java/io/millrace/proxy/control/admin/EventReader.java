package io.millrace.proxy.control.admin;

import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A client that is told of events as they happen. */
final class EventReader implements AutoCloseable {

    private static final ObjectMapper MAPPER = new ObjectMapper();

    private final RawClient client;
    private final BufferedReader lines;
    private String id = "";

    private EventReader(RawClient client) {
        this.client = client;
        this.lines = new BufferedReader(new InputStreamReader(client.reader().stream(), StandardCharsets.UTF_8));
    }

    /** @param fields further ones, each with its end of line */
    static EventReader open(AdminNode node, String path, String fields) throws IOException {
        RawClient client = node.connect();
        client.send("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n" + fields + "\r\n");
        WireResponse.Head head = client.reader().responseHead();
        if (head.status() != 200) {
            client.close();
            throw new IOException("status " + head.status());
        }
        WireResponse begun =
                new WireResponse(head.status(), head.minorVersion(), head.fields(), new byte[0], head.fields());
        ServedSchema.require("get", path, begun);
        return new EventReader(client);
    }

    /** The next event that is so. Errors: when the stream ends, or nothing comes for too long. */
    JsonNode await(Predicate<JsonNode> is) throws IOException {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.startsWith("id: ")) {
                id = line.substring(4);
            } else if (line.startsWith("data: ")) {
                JsonNode event = MAPPER.readTree(line.substring(6));
                ServedSchema.requireEvent(event);
                if (is.test(event)) {
                    return event;
                }
            }
        }
        throw new IOException("the stream ended");
    }

    /** Of the event that came last. */
    String id() {
        return id;
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
