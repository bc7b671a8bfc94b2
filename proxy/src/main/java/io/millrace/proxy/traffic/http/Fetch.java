package io.millrace.proxy.traffic.http;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.EndpointUser;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.Disconnectable;
import io.millrace.proxy.traffic.policy.Forwarding;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A backend request that an {@link Interception} starts, and that may outlive its client. It takes the client's place in
 * an {@link Exchange} of its own. Its response goes to a listener, or is relayed to the client.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
public final class Fetch {

    /** Gets the response. Unless the fetch is relayed or cancelled, the last call is {@link #onEnd} or {@link #onFailure}. */
    public interface Listener {

        /** The final head, without the affinity cookie. It is valid only during the call. */
        void onHead(ResponseHead head, BodyFraming framing);

        /** Consumes the next {@code bytes} of {@code source}. */
        void onData(ByteBuf source, int bytes);

        /** No more of the body is available for now. */
        void onFlush();

        /** Whether it has no room for more. It then calls {@link Fetch#resume} later. */
        boolean full();

        void onEnd();

        void onFailure(Failure failure);
    }

    private enum State {
        LISTENED,
        RELAYED,
        OVER
    }

    private final Worker worker;
    private final RequestHead head;
    private final Listener listener;
    private final Exchange exchange;

    private @Nullable Interception client;
    private State state = State.LISTENED;

    Fetch(Request original, RequestHead head, Listener listener) {
        this.worker = original.worker();
        this.head = head;
        this.listener = listener;
        this.exchange = new Receiver(original).exchange;
    }

    /** The request, which may be edited until the fetch starts. */
    public RequestHead head() {
        return head;
    }

    /** Fails at once where a request would wait for a restarting endpoint. Call it before the fetch starts. */
    public void skipConnectRetry() {
        exchange.backend().retriesConnects = false;
    }

    /** Whether it waits in the queue of a pool with {@code overload}. */
    public boolean queuedByOverload() {
        BackendCall call = exchange.backend();
        return state == State.LISTENED
                && call.queued()
                && call.pool().config().connections().overload() != null;
    }

    void start(@Nullable Interception waiting, Forwarding route, Pool pool, RequestHead unedited, Exchange of) {
        client = waiting;
        if (waiting != null) {
            of.recorder.outcome.await(exchange.recorder.outcome);
            exchange.tap.branchFrom(of, "cache");
        }
        running().fetches.add(this);
        Forwarding edited = new Forwarding(
                List.of(), route.bodyStages(), route.timeouts(), route.retries(), null, null, route.priority(), null);
        exchange.beginFetch("fetch", edited, pool, head, unedited, of);
    }

    /** Sends the response to the client that waits for it, with its backpressure. Call it from {@link Listener#onHead}. */
    public void relay(ResponseHead response, BodyFraming framing) {
        state = State.RELAYED;
        requireNonNull(client).relayHead(response, framing);
    }

    /** Continues to read, now that there is room. */
    public void resume() {
        if (state != State.OVER) {
            exchange.onDownstreamWritable();
        }
    }

    /** Ends the fetch in a later turn, so a short response can still finish and keep its connection. Harmless if it is over. */
    public void cancel() {
        if (state != State.OVER) {
            state = State.OVER;
            worker.tryExecute(() -> {
                exchange.abandon(Failure.CLIENT_GONE);
                finish();
            });
        }
    }

    /** Returns the state that it had. */
    private State finish() {
        State last = state;
        state = State.OVER;
        exchange.dispose();
        running().fetches.remove(this);
        return last;
    }

    void onClientGone() {
        exchange.reportClientGone();
    }

    void addTo(Footprint footprint) {
        exchange.addTo(footprint);
    }

    private Running running() {
        return worker.shared(Running.class, unused -> new Running());
    }

    /** The client that waits for this fetch; null if there is none, or it has left. */
    private @Nullable Interception client() {
        return state != State.OVER && client != null && client.open() ? client : null;
    }

    private @Nullable Interception relayedTo() {
        return state == State.RELAYED ? client() : null;
    }

    /** The fetches of one worker, which no client connection leads to. */
    private static final class Running implements EndpointUser, Disconnectable, AutoCloseable {

        final Set<Fetch> fetches = new HashSet<>();

        @Override
        public void disconnectFrom(Predicate<Endpoint> leave, boolean down) {
            List.copyOf(fetches).forEach(fetch -> fetch.exchange.backend().disconnectFrom(leave, down, null));
        }

        /** A fetch serves many clients, so only a filter by endpoint alone selects it. */
        @Override
        public int disconnect(ConnectionFilter filter) {
            Predicate<Endpoint> leave = filter.endpoint();
            if (leave == null || !filter.equals(ConnectionFilter.at(leave))) {
                return 0;
            }
            List<BackendCall> selected = fetches.stream()
                    .map(fetch -> fetch.exchange.backend())
                    .filter(call -> {
                        Endpoint at = call.endpointOrNull();
                        return at != null && leave.test(at);
                    })
                    .toList();
            selected.forEach(call -> call.disconnectFrom(leave, false, null));
            return selected.size();
        }

        /** The loop has ended. */
        @Override
        public void close() {
            fetches.stream()
                    .filter(fetch -> fetch.state == State.LISTENED)
                    .forEach(fetch -> fetch.listener.onFailure(Failure.UNAVAILABLE));
        }
    }

    private final class Receiver extends InternalStream {

        private final @Nullable ActiveRoutes activeRoutes;

        Receiver(Request original) {
            super(original);
            activeRoutes = ((Exchange) original.owner()).downstream.activeRoutesOrNull();
        }

        @Override
        public @Nullable ActiveRoutes activeRoutesOrNull() {
            return activeRoutes;
        }

        @Override
        public void answerInterim(ResponseHead interim) {
            Interception waiting = client();
            if (waiting != null) {
                waiting.passInterim(interim);
            }
        }

        @Override
        public void answerHead(ResponseHead response, BodyFraming framing) {
            byte[] cookie = takeAffinityCookie(response);
            Interception waiting = client();
            if (waiting != null) {
                waiting.onFetched(exchange.recorder, cookie);
            }
            if (state == State.LISTENED) {
                listener.onHead(response, framing);
            }
        }

        /** The plan has no response filters, so the added headers are that cookie and, before it, its no-cache. */
        private static byte @Nullable [] takeAffinityCookie(ResponseHead response) {
            int last = response.fieldCount() - 1;
            if (last < 0 || response.received(last)) {
                return null;
            }
            for (int field = last; field >= 0 && !response.received(field); field--) {
                response.drop(field);
            }
            return Arrays.copyOfRange(response.bytes(), response.valueStart(last), response.valueEnd(last));
        }

        @Override
        public void answerData(ByteBuf source, int bytes) {
            Interception relayed = relayedTo();
            if (relayed != null) {
                relayed.data(source, bytes);
            } else if (state == State.LISTENED) {
                listener.onData(source, bytes);
            } else {
                source.skipBytes(bytes);
            }
        }

        @Override
        public void flushAnswer() {
            Interception relayed = relayedTo();
            if (relayed != null) {
                relayed.flush();
            } else if (state == State.LISTENED) {
                listener.onFlush();
            }
        }

        @Override
        public boolean writable() {
            Interception relayed = relayedTo();
            return relayed != null ? !relayed.full() : state != State.LISTENED || !listener.full();
        }

        /** A listener that is full waits for its own clients, which have their timeouts. */
        @Override
        public boolean throttled() {
            Interception relayed = relayedTo();
            return relayed != null ? relayed.throttled() : state == State.LISTENED && listener.full();
        }

        @Override
        public long sendIdleNanos() {
            Interception relayed = relayedTo();
            return relayed != null ? relayed.sendIdleNanos() : Long.MAX_VALUE;
        }

        @Override
        public void answerEnd(byte @Nullable [] trailers, int trailersLength) {
            Interception relayed = relayedTo();
            if (finish() == State.LISTENED) {
                listener.onEnd();
            } else if (relayed != null) {
                relayed.complete(trailers, trailersLength);
            }
        }

        @Override
        public void abortAnswer(Failure failure) {
            Interception relayed = relayedTo();
            Interception waiting = client();
            if (waiting != null && !waiting.responding()) {
                waiting.onFetched(exchange.recorder, null);
            }
            if (finish() == State.LISTENED) {
                listener.onFailure(failure);
            } else if (relayed != null) {
                relayed.fail(failure);
            }
        }
    }
}
