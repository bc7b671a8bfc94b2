package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.BrowserRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * What the load generator sends, whatever its pace.
 *
 * @param kind what the load generator calls the traffic
 * @param tls whether over TLS; each connection has a full handshake
 * @param streams requests at a time on a connection, 1 for all but HTTP/2
 * @param request options of the load generator that give the path and headers
 */
record Traffic(String kind, boolean tls, int connections, int streams, List<String> request) {

    Traffic(String kind, boolean tls, int connections, int streams) {
        this(kind, tls, connections, streams, List.of());
    }

    Traffic sending(BrowserRequest browser) {
        return new Traffic(kind, tls, connections, streams, browser.generatorOptions());
    }

    /** In clear text, one request at a time on a connection. */
    static Traffic of(String kind, int connections) {
        return new Traffic(kind, false, connections, 1);
    }

    /** The same for the command line of the load generator. */
    List<String> options() {
        List<String> options = new ArrayList<>(List.of("--kind", kind));
        options.addAll(List.of("--connections", Integer.toString(connections)));
        options.addAll(List.of("--streams", Integer.toString(streams)));
        options.addAll(request);
        if (tls) {
            options.add("--tls");
        }
        return options;
    }
}
