package io.millrace.bench.request;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.bench.load.RequestVariants;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.upstream.HttpUpstreams;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/** The endpoints of a pool, as idle connections that respond like the backend of the production workload. Threading: the worker. */
@NullMarked
final class MemoryBackend {

    static final int BODY_BYTES = 2048;

    private static final int RESPONSES = 61;
    private static final String HEAD = """
            HTTP/1.1 200 OK
            Server: nginx/1.22.1
            Date: Thu, 01 Jan 2026 00:00:00 GMT
            Content-Type: application/json
            Content-Length: %d
            Connection: keep-alive
            Cache-Control: private, max-age=0, must-revalidate
            Vary: Accept-Encoding, Authorization
            Strict-Transport-Security: max-age=31536000; includeSubDomains
            Content-Security-Policy: default-src 'self'; img-src 'self' https://cdn.example.com; frame-ancestors 'none'
            X-Content-Type-Options: nosniff
            Referrer-Policy: strict-origin-when-cross-origin
            X-Trace-Id: {random:32}
            ETag: "{random:9}"

            """.formatted(BODY_BYTES).replace("\n", "\r\n");

    private final byte[][] responses = new byte[RESPONSES][];
    private final Queue<MemorySocket> asked = new ArrayDeque<>();
    private int next;

    MemoryBackend(Random random) {
        Arrays.setAll(
                responses, i -> (RequestVariants.filled(HEAD, random) + "x".repeat(BODY_BYTES)).getBytes(ISO_8859_1));
    }

    /** Gives each endpoint as many idle connections as it keeps, so that the node opens none. */
    void connect(Worker worker, ByteBuf receiveBuffer, Pool pool) {
        HttpUpstreams upstreams = new HttpUpstreams(new HttpWorker(worker, HttpUpstreams::new));
        List<MemorySocket> sockets = new ArrayList<>();
        for (Endpoint endpoint : pool.endpoints()) {
            for (int i = 0; i < pool.idleQuota().reserved(); i++) {
                int index = sockets.size();
                sockets.add(new MemorySocket(worker, receiveBuffer, (request, bytes) -> {
                    request.skipBytes(bytes);
                    asked.add(sockets.get(index));
                }));
                upstreams
                        .open(sockets.get(index), endpoint, pool, null)
                        .newStream()
                        .release(pool);
            }
        }
    }

    /** Responds to all requests that have arrived. */
    void respond() {
        while (!asked.isEmpty()) {
            next = (next + 1) % RESPONSES;
            asked.remove().deliver(responses[next]);
        }
    }
}
