package io.millrace.proxy.traffic.l4;

import io.millrace.proxy.backend.pool.ClientSession;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.backend.pool.TableAffinity;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.tls.hello.ServerHelloReader;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.sessionsync.key.KeyKind;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * What binds the client of a connection to its endpoint where the pool has a table: its address, or the session of TLS that it goes on
 * with.
 *
 * <p>Threading: the worker of the connection.
 */
final class ConnectionSession extends ClientSession {

    /** Null where clients are known by their address, and when the answer has been read. */
    private ServerHelloReader answer;

    private ConnectionSession(Worker worker, TableAffinity table) {
        super(worker);
        this.seat = table.seat(worker);
        this.answer = table.on() == On.TLS_SESSION ? new ServerHelloReader() : null;
    }

    /** The session of a client that has connected; null where the table is for flows. */
    static ConnectionSession beginOrNull(Pool pool, TableAffinity table, Worker worker, Client client) {
        if (table.on() == On.FLOW) {
            return null;
        }
        ConnectionSession begun = new ConnectionSession(worker, table);
        if (begun.answer == null) {
            SourceKey source = client.sourceKey();
            begun.begin(pool, table, source.kind(), source.number(), worker.nowNanos());
        } else if (client.tlsSession().isEmpty()) {
            begun.beginUnrecognised(pool, table);
        } else {
            begun.begin(pool, table, KeyKind.HASH64, begun.hash(client.tlsSession()), worker.nowNanos());
        }
        return begun;
    }

    private long hash(String tlsSession) {
        byte[] bytes = tlsSession.getBytes(StandardCharsets.ISO_8859_1);
        return seat.hash(bytes, 0, bytes.length);
    }

    /** Whoever says a session of TLS that nobody knows has made it up, as TLS 1.3 wants it: only what a server gives is remembered. */
    @Override
    public Endpoint pickOrNull(List<Endpoint> tried, long hashKey, long nowNanos) {
        return answer == null ? super.pickOrNull(tried, hashKey, nowNanos) : chooseOrNull(tried, hashKey, nowNanos);
    }

    /** {@code endpoint} has accepted the connection. A TLS session moves only if the endpoint resumes it. */
    void connected(Endpoint endpoint) {
        if (answer == null) {
            accepted(endpoint);
        }
    }

    /** Whether {@link #answered} is to be told of the answer. */
    boolean readsAnswer() {
        return answer != null;
    }

    /** Bytes have come from {@code endpoint}, which go on to the client. Returns whether it is to be told of more. */
    boolean answered(Endpoint endpoint, ByteBuf in) {
        boolean more = answer.wantsMore(in);
        if (!answer.sessionId().isEmpty()) {
            learn(hash(answer.sessionId()), endpoint, worker.nowNanos());
        }
        answer = more ? answer : null;
        return more;
    }
}
