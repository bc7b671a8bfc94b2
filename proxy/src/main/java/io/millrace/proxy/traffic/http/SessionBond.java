package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.proxy.backend.pool.ClientSession;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.backend.pool.TableAffinity;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.millrace.sessionsync.key.KeyKind;

/**
 * What binds the client of one request to an endpoint where its pool has a table of sessions: by what the request is recognised, and by what
 * requests to come are, as the answer says.
 *
 * <p>Threading: the worker of the client's connection. Limits: allocates only what {@link ClientSession} does.
 */
final class SessionBond extends ClientSession {

    SessionBond(Worker worker) {
        super(worker);
    }

    /** Begins with a request: looks for the session of its client. */
    void read(Pool pool, TableAffinity affinity, RequestHead head, Client client, long nowNanos) {
        table = affinity;
        seat = affinity.seat(worker);
        if (affinity.on() == On.SOURCE) {
            SourceKey source = client.sourceKey();
            begin(pool, affinity, source.kind(), source.number(), nowNanos);
            return;
        }
        long part = partOf(head);
        if (part == HeadPart.MISSING) {
            beginUnrecognised(pool, affinity);
        } else {
            begin(pool, affinity, KeyKind.HASH64, hash(head, part), nowNanos);
        }
    }

    /** Whether the table has a session for the request's client. Call it before {@link #read}. */
    boolean isBound(TableAffinity affinity, RequestHead head, Client client, long nowNanos) {
        table = affinity;
        seat = affinity.seat(worker);
        if (affinity.on() == On.SOURCE) {
            return seat.endpoint(client.sourceKey().kind(), client.sourceKey().number(), nowNanos) != 0;
        }
        long part = partOf(head);
        return part != HeadPart.MISSING && seat.endpoint(KeyKind.HASH64, hash(head, part), nowNanos) != 0;
    }

    private long partOf(RequestHead head) {
        return switch (table.on()) {
            case HEADER -> HeadPart.header(head, table.name());
            case COOKIE -> HeadPart.cookie(head, table.name());
            case QUERY -> HeadPart.query(head, table.name());
            case SOURCE, FLOW, TLS_SESSION -> HeadPart.MISSING;
        };
    }

    private long hash(Head head, long part) {
        return seat.hash(head.bytes(), HeadPart.start(part), HeadPart.end(part) - HeadPart.start(part));
    }

    /** An answer has come: what it gives the client to be recognised by leads to {@code endpoint} from now on. */
    void answered(ResponseHead answer, Endpoint endpoint, long nowNanos) {
        // A connection alone proves nothing: it may have been idle since before the network failed.
        if (moving() && Answer.ofStatus(answer.status()) != Answer.GATEWAY_FAILURE) {
            accepted(endpoint);
        }
        if (table.on() == On.HEADER) {
            learn(answer, HeadPart.header(answer, table.name()), endpoint, nowNanos);
        } else if (table.on() == On.COOKIE) {
            for (int field = 0; field < answer.fieldCount(); field++) {
                learn(answer, HeadPart.givenCookie(answer, field, table.name()), endpoint, nowNanos);
            }
        }
    }

    private void learn(ResponseHead answer, long part, Endpoint endpoint, long nowNanos) {
        if (part == HeadPart.MISSING) {
            return;
        }
        long key = hash(answer, part);
        // A response that did not move the session does not move it by repeating its key.
        if (!moving(key)) {
            learn(key, endpoint, nowNanos);
        }
    }
}
