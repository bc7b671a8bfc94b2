package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.backend.pool.PoolRoute;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpCounts;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.ProtocolConnection;
import io.millrace.proxy.traffic.client.SelectableConnection;
import io.millrace.proxy.traffic.http.downstream.LingeringClose;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * A connection before its protocol has begun: it takes one {@link Step} after the other, then hands its socket to the protocol.
 *
 * <p>Threading: its worker. Limits: each step has its time, and bounds what it keeps.
 */
final class Entrance extends DownstreamConnection implements SocketHandler, SelectableConnection {

    /*
     *   begin ──> step 1 ──stepDone──> step 2 ──stepDone──> … ──> handed over to the protocol, which takes this one's place in
     *               │ fail, deadline, client gone                   the worker's list of connections
     *               └─────────────> closed
     *
     * A protocol that fails before it listens to the socket has not taken it over: the connection is this one's again, and fails.
     *
     * A connection that is refused with last words lingers, so that the client can read them, and is closed then.
     *
     * A step may put another socket over the present one (TLS). Bytes that a step has left go to whoever is the handler of the
     * socket they came from: this entrance with its next step, the new socket over it, or the protocol.
     */
    static final byte[] NO_WORDS = new byte[0];

    /** How long each step may still take once the listener has ended, 1 s: enough for a handshake with the other side of the earth. */
    static final long LAST_STEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** From this age on, waiting in the {@link HandshakeScheduler} earns no more time. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** The heap of an entrance with its steps and its client. */
    private static final int OBJECT_BYTES = 768;

    private final BoundAddress address;
    private final Listener listener;
    private final TcpSocket bottom;
    private final Protocols protocols;
    private final int bufferBytes;
    private final Queue<Step> ahead;
    private final Deadline deadline = new StepDeadline();
    private TcpSocket socket;
    private Client client;
    private Step step;
    private long number;
    private int turns;
    private long waitedNanos;
    private long countedNanos;
    private HandshakeScheduler.Ticket ticketOrNull;
    private PoolRoute route;
    private String refusalOrNull;
    private boolean heard;
    private boolean draining;
    private boolean over;
    private boolean silent;

    /** Who goes on with a connection when all steps are done. */
    @FunctionalInterface
    interface Protocols {
        /** As {@link Listener#newConnection}. */
        ProtocolConnection newConnection(Worker worker, TcpSocket socket, PoolRoute routeOrNull);
    }

    /**
     * Ownership: the socket, which has not begun.
     *
     * @param steps in their order, each for this connection alone
     */
    Entrance(
            BoundAddress address,
            Protocols protocols,
            Worker worker,
            TcpSocket socket,
            int bufferBytes,
            List<Step> steps) {
        super(address, worker);
        this.address = address;
        this.listener = address.listener();
        this.protocols = protocols;
        this.bottom = socket;
        this.socket = socket;
        this.bufferBytes = bufferBytes;
        this.ahead = new ArrayDeque<>(steps);
    }

    @Override
    public boolean begin() {
        socket.bound(bufferBytes);
        socket.handler(this);
        if (!socket.begin(true)) {
            return false;
        }
        client = Client.of(socket);
        nextStep();
        return true;
    }

    Worker worker() {
        return worker;
    }

    Listener listener() {
        return listener;
    }

    /** The socket that is read now. */
    TcpSocket socket() {
        return socket;
    }

    Client client() {
        return client;
    }

    /** What is known of the client has grown. */
    void client(Client known) {
        client = known;
    }

    /** From here on the connection is {@code over}, a socket over the one so far, which tells {@code over} its events. */
    void socket(TcpSocket over) {
        socket = over;
        over.handler(this);
    }

    /** The route is settled, before the protocol could choose one. */
    void route(PoolRoute settled) {
        route = settled;
    }

    /** The present step is over. */
    void stepDone() {
        endStep();
        nextStep();
    }

    private void nextStep() {
        // Before each step, because a PROXY header changes the address.
        if (worker.bans(client.address().getAddress())) {
            refuse(Rejection.BAN);
            return;
        }
        step = ahead.poll();
        if (step == null) {
            handOver();
            return;
        }
        worker.setDeadline(deadline, draining ? Math.min(LAST_STEP_NANOS, step.limitNanos()) : step.limitNanos());
        step.begin(this);
    }

    /** Runs {@code handshake} when the worker has time for it. The wait does not count against the step's time. */
    void schedule(Runnable handshake) {
        countWait();
        HandshakeScheduler scheduler = HandshakeScheduler.of(worker);
        number = turns == 0 ? scheduler.nextClient() : number;
        ticketOrNull =
                scheduler.add(number, turns++, () -> resume(handshake), () -> fail(EntranceFailure.HANDSHAKE_OVERLOAD));
    }

    private void countWait() {
        waitedNanos += ticketOrNull == null ? 0 : worker.ranNanos() - countedNanos;
        countedNanos = worker.ranNanos();
    }

    private void resume(Runnable handshake) {
        countWait();
        ticketOrNull = null;
        try {
            // A socket reports its close in a later turn.
            if (!over && socket.open()) {
                handshake.run();
            }
        } catch (RuntimeException | Error fault) {
            socket.handler().onFailed(fault);
        }
        worker.memory().enforce();
    }

    private void handOver() {
        // The rules may have changed since the steps were chosen.
        Rejection rejection = address.entrance().rejectionOrNull(client);
        if (rejection != null) {
            refuse(rejection);
            return;
        }
        ProtocolConnection protocol = protocols.newConnection(worker, socket, route);
        protocol.owner(owner());
        protocol.inheritId(this);
        over = true;
        worker.connections().remove(this);
        worker.connections().add(protocol);
        try {
            protocol.takeOver(client);
        } catch (RuntimeException | Error fault) {
            if (socket.handler() == this) {
                takeBack(protocol);
            }
            throw fault;
        }
        if (draining || !address.accepting()) {
            protocol.drainNewClient();
        }
    }

    /** The socket tells the fault to its handler, which is this one still. */
    private void takeBack(ProtocolConnection protocol) {
        worker.connections().remove(protocol);
        worker.connections().add(this);
        over = false;
    }

    private void endStep() {
        if (step != null) {
            worker.cancelDeadline(deadline);
            Step ended = step;
            step = null;
            ended.dispose();
        }
    }

    void refuse(Rejection rejection) {
        refuse(rejection.failure, rejection.reason);
    }

    /** As {@link #fail}, where the client is to blame: it is told in the log, once in a while. */
    void refuse(EntranceFailure failure, String reason) {
        refusalOrNull = reason;
        listener.logRefused(worker, client, reason);
        fail(failure);
    }

    /** As {@link #refuse(EntranceFailure, String)}, with bytes that the client is told before; they may be in its socket already. */
    void refuse(EntranceFailure failure, String reason, byte[] lastWords) {
        if (over) {
            return;
        }
        refusalOrNull = reason;
        listener.logRefused(worker, client, reason);
        end(failure);
        if (lastWords.length > 0 && !silent) {
            ByteBuf words = worker.allocator().directBuffer(lastWords.length).writeBytes(lastWords);
            bottom.write(words, words.readableBytes());
            words.release();
            bottom.flush();
        }
        new LingeringClose(worker, bottom, false, this::lingered).begin();
    }

    /** Sets whether a refusal sends no byte. */
    void setSilent(boolean silent) {
        this.silent = silent;
    }

    private void lingered() {
        socket.close();
        ended();
    }

    private void end(EntranceFailure failure) {
        over = true;
        listener.countEntranceFailure(failure);
        endStep();
        record(failure);
    }

    /** A client that leaves without a word has no line: programs that look whether a port is open do so all the time. */
    private void record(EntranceFailure failure) {
        if (failure != EntranceFailure.CLIENT_GONE || heard) {
            listener.logEntranceFailure(worker, client, AccessRecord.Spoken.TCP, failure, refusalOrNull, ageNanos());
        }
    }

    /** Ends a connection that has served its purpose without a protocol. */
    void finish() {
        over = true;
        endStep();
        socket.close();
    }

    /** Ends the connection, and counts why. What was written before still leaves where the socket can send it at once. */
    void fail(EntranceFailure failure) {
        if (!over) {
            end(ticketOrNull == null ? failure : HandshakeScheduler.of(worker).cancel(ticketOrNull, failure));
            socket.close();
        }
    }

    @Override
    public void onData(ByteBuf in) {
        TcpSocket source = socket;
        heard = true;
        while (in.isReadable() && !over && source.handler() == this) {
            step.onData(this, in);
        }
        if (source.handler() != this) {
            passOnTo(source, in);
        }
    }

    /** Tells bytes that a step has read to whoever comes behind it on {@code source}. */
    void passOnTo(TcpSocket source, ByteBuf in) {
        if (in.isReadable() && source.open()) {
            source.handler().onData(in);
        }
    }

    @Override
    public void onInputEnd() {
        fail(EntranceFailure.CLIENT_GONE);
    }

    @Override
    public void onOutputFailed() {
        fail(EntranceFailure.CLIENT_GONE);
    }

    /** Closes the socket also where this is over: nobody else listens to it. */
    @Override
    public void onFailed(Throwable cause) {
        boolean fault = Sockets.isFault(cause);
        if (fault) {
            listener.logFault(worker, cause);
        }
        fail(fault ? EntranceFailure.BUG : EntranceFailure.CLIENT_GONE);
        socket.close();
    }

    @Override
    public void onClosed() {
        fail(EntranceFailure.CLIENT_GONE);
        ended();
    }

    /** Nothing has been asked yet. */
    @Override
    public ConnectionStatus status() {
        TcpCounts counts = bottom.counts();
        return new ConnectionStatus(
                listener.name(), client.toString(), null, ageNanos(), counts.received(), counts.sent());
    }

    /** A client that is about to ask is let in, and served once. */
    @Override
    public void drain() {
        if (!over) {
            draining = true;
            worker.setDeadline(deadline, LAST_STEP_NANOS);
        }
    }

    @Override
    public void measure(Footprint footprint) {
        if (bottom.open() && client != null) {
            footprint.add(OBJECT_BYTES + client.heldBytes() + (step == null ? 0 : step.heldBytes()));
            socket.measure(footprint);
            if (socket != bottom && !over) {
                footprint.endHandshake(begunNanos());
            } else {
                footprint.endUnfinished(begunNanos());
            }
        }
    }

    @Override
    public void shed(HolderState state, long bytes) {
        worker.memory().countShed(ShedKind.HANDSHAKE);
        fail(EntranceFailure.OUT_OF_MEMORY);
        socket.close();
    }

    @Override
    public void abort() {
        if (over) {
            bottom.reset();
        } else {
            fail(EntranceFailure.STOPPED);
        }
    }

    @Override
    public boolean matches(ConnectionFilter filter) {
        return bottom.open() && client != null && filter.matches(this, client, null);
    }

    @Override
    public void endSelected(ConnectionFilter filter) {
        fail(EntranceFailure.DISCONNECTED);
        bottom.reset();
    }

    /** The end of a step's time. */
    private final class StepDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            countWait();
            if (waitedNanos > 0 && ageNanos() < MAX_WAIT_NANOS) {
                worker.setDeadline(this, Math.min(waitedNanos, MAX_WAIT_NANOS - ageNanos()));
                waitedNanos = 0;
            } else if (draining) {
                fail(EntranceFailure.STOPPED);
            } else if (!bottom.extendIfThrottled(this, step.limitNanos())) {
                fail(EntranceFailure.TIMEOUT);
            }
        }
    }
}
