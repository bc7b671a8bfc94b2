package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.LoneUpstream;
import io.millrace.proxy.net.egress.LinkLease;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.http.BackendCall;
import io.millrace.proxy.traffic.http.BodyReader;
import io.millrace.proxy.traffic.http.BodyWriter;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.Outgoing;
import io.millrace.proxy.traffic.http.PrivateUpstream;
import io.millrace.proxy.traffic.http.PrivateUpstreams;
import io.millrace.proxy.traffic.http.UpstreamConnection;
import io.millrace.proxy.traffic.http.UpstreamStream;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.millrace.proxy.traffic.wire.TrailerRule;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP/1.1 connection to an endpoint: carries one exchange at a time, and waits among the endpoint's idle connections
 * between two. Once it has carried NTLM or Negotiate, it waits among the {@link PrivateUpstreams} of its client instead.
 *
 * <p>Threading: its worker. Limits: what is read is handed on in the same turn, so nothing is held here but an incomplete
 * head, or a head that waits for the request's body together with up to {@value #READ_AHEAD_BYTES} bytes and one read.
 */
final class Http1Upstream extends LoneUpstream
        implements UpstreamStream, SocketHandler, UpstreamConnection, LinkLease.User {

    private static final Logger LOG = LoggerFactory.getLogger(Http1Upstream.class);
    /** The heap of a connection without its socket. */
    private static final int OBJECT_BYTES = 384;
    /** How much of a waiting challenge's body is read ahead: enough for an error page. */
    private static final int READ_AHEAD_BYTES = 16 * 1024;
    /** Enough for two retransmissions. */
    private static final long DELIVERY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /*
     * A failed write does not end the connection: a backend that refuses an upload answers and closes, and its answer may
     * still wait to be read. The rest of the upload is dropped, and reading shows whether there is an answer or an error.
     */
    private final HttpWorker http;
    private final Worker worker;
    private final Endpoint endpoint;
    private final BodyReader body = new BodyReader(TrailerRule.OF_ANSWER);
    private final Deadline idleEnd = new IdleEnd();
    private final DeliveryCheck delivery = new DeliveryCheck();
    private final KeepAliveLimits keepAlive = new KeepAliveLimits();
    private final TcpSocket socket;
    private final Outgoing out;
    private final BodyWriter request;

    private BackendCall exchange;

    /** The counter of the pool in which it last became idle. */
    private LongAdder idleFull;

    private ResponseHead head;
    private boolean headComplete;
    private boolean answerBegun;
    private boolean reusable;
    private boolean toHead;
    private boolean paused;
    private boolean inputEnded;
    private boolean broken;
    private boolean reused;

    /** Whether the backend has sent a stray or bare line break, after which the connection is not reused. */
    private boolean untidy;

    private Pool releasedTo;
    private Runnable onStopped;
    private int skippedBytes;

    /** Whether a turn has ended since the final head was read, so that the client may have it. */
    private boolean headFlushed;

    /** What came behind a complete head that waits for the end of the request; null when none waits. */
    private ByteBuf held;

    /** Null while any client may use the connection; never cleared once set. */
    private PrivateUpstream ownership;

    private Http1Upstream(HttpWorker http, Endpoint endpoint, TcpSocket socket) {
        this.http = http;
        this.worker = http.worker();
        this.endpoint = endpoint;
        this.socket = socket;
        this.out = new Outgoing(socket, worker.spareBuffers());
        this.request = new BodyWriter(out);
    }

    /** An upstream over a connected socket, which is read from now on. Ownership: takes the socket. */
    static Http1Upstream over(TcpSocket socket, Endpoint endpoint, HttpWorker http) {
        Http1Upstream upstream = new Http1Upstream(http, endpoint, socket);
        socket.handler(upstream);
        LinkLease.watch(socket, upstream);
        socket.reading(true);
        return upstream;
    }

    @Override
    public Endpoint endpoint() {
        return endpoint;
    }

    @Override
    public boolean reused() {
        return reused;
    }

    @Override
    public PrivateUpstream ownershipOrNull() {
        return ownership;
    }

    private void makePrivateFor(Head message) {
        if (ownership == null) {
            ownership = exchange.ownOrNull(this, message.connectionAuth());
        }
    }

    @Override
    public boolean broken() {
        return broken;
    }

    /** It carries one client's exchange at a time, and HTTP/1.1 has no word for it. */
    @Override
    public boolean endedForClients() {
        return false;
    }

    @Override
    public void begin(BackendCall carried) {
        RequestHead requestHead = carried.head();
        exchange = carried;
        joinBusy(endpoint.busy(worker));
        LinkLease.countRequest(socket);
        if (reused) {
            delivery.start();
        }
        headComplete = false;
        answerBegun = false;
        skippedBytes = 0;
        toHead = carried.toHead();
        makePrivateFor(requestHead);
        if (ownership != null) {
            ownership.onRequest(requestHead);
        }
        if (requestHead.keepsGrpcMetadata()) {
            carried.dropGrpcMetadata();
        }
        carried.writeHead(out.room(carried.maxHeadBytes(endpoint)), endpoint);
        request.begin(requestHead.framing());
    }

    @Override
    public boolean multiplexed() {
        return false;
    }

    @Override
    public UpstreamStream newStream() {
        return this;
    }

    @Override
    public void requestData(ByteBuf source, int bytes) {
        if (socket.outputEnded()) {
            source.skipBytes(bytes);
        } else {
            request.data(source, bytes);
        }
    }

    @Override
    public void spliceRequest(TcpSocket source, long bytes) {
        if (request.framing() == BodyFraming.LENGTH && source.canSplice(socket)) {
            flush();
            source.splice(socket, bytes);
        }
    }

    @Override
    public boolean blocked() {
        return out.blocked();
    }

    @Override
    public void requestEnd(byte[] trailers, int trailersLength) {
        request.end(trailers, trailersLength);
        if (held != null) {
            worker.execute(this::readHeld);
        }
    }

    @Override
    public void flush() {
        if (socket.outputEnded()) {
            out.discard();
        } else {
            out.flush();
        }
    }

    @Override
    public boolean writable() {
        return out.writable();
    }

    @Override
    public void resume() {
        if (paused) {
            paused = false;
            socket.reading(true);
        }
    }

    @Override
    public void release(Pool pool) {
        reused = true;
        body.dropTrailers();
        leaveExchange();
        if (socket.moreMayFollow()) {
            releasedTo = pool;
        } else {
            keep(pool);
        }
    }

    private void keep(Pool pool) {
        if (endpoint.retired()
                || LinkLease.isDown(socket)
                || inputEnded
                || broken
                || !socket.open()
                || socket.outputEnded()) {
            close();
            return;
        }
        if (ownership == null ? endpoint.onCurrentLink(socket) && tryPool(pool) : ownership.tryKeep()) {
            resume();
            worker.setDeadline(idleEnd, keepAlive.idleNanos(pool.idleAgeNanos()));
        } else {
            close();
        }
    }

    private boolean tryPool(Pool pool) {
        idleFull = pool.counters().idleFull();
        boolean kept = endpoint.idle(worker).tryPush(this, worker, pool.idleQuota());
        if (!kept) {
            idleFull.increment();
        }
        return kept;
    }

    @Override
    public void displace() {
        idleFull.increment();
        closeIdle();
    }

    @Override
    public void cancel() {
        leaveExchange();
        close();
    }

    /** Half-closes. As on an idle connection, any input then closes it. */
    @Override
    public void cancel(long timeoutNanos, Runnable stopped) {
        leaveExchange();
        onStopped = stopped;
        if (head != null || blocked()) {
            // The backend has responded, or will never have the whole request.
            close();
        } else {
            worker.setDeadline(idleEnd, timeoutNanos);
            socket.endOutput();
        }
    }

    private void leaveExchange() {
        exchange = null;
        leaveBusy();
    }

    @Override
    protected void onEndpointDown() {
        if (!answerBegun) {
            exchange.repeats.onEndpointDown();
        }
    }

    @Override
    public void onLinkDown() {
        if (exchange == null) {
            closeIdle();
        } else {
            exchange.repeats.onLinkDown(answerBegun);
        }
    }

    @Override
    public void onLinkRetired() {
        if (idle()) {
            closeIdle();
        }
    }

    @Override
    public void closeIdle() {
        leaveIdle();
        if (ownership != null) {
            ownership.leaveIdle();
        }
        close();
    }

    private void close() {
        worker.cancelDeadline(idleEnd);
        delivery.stop();
        releasedTo = null;
        out.discard();
        giveBackHead();
        if (held != null) {
            held.release();
            held = null;
        }
        if (onStopped != null) {
            onStopped.run();
            onStopped = null;
        }
        LinkLease.close(socket);
    }

    @Override
    public void onData(ByteBuf in) {
        if (exchange == null) {
            closeIdle();
        } else if (held != null) {
            held.writeBytes(in);
            limitHeld();
        } else {
            read(in);
        }
    }

    private void read(ByteBuf in) {
        while (exchange != null && in.isReadable()) {
            if (!headComplete && !readHead(in)) {
                return;
            }
            if (headComplete) {
                readBody(in);
                endWhenComplete(in);
            }
        }
        if (exchange != null) {
            spliceBody();
        }
    }

    /** Lets the rest of a large body pass inside the kernel once it comes faster than it is read, else waits for a slow client. */
    private void spliceBody() {
        if (body.remaining() >= HttpWorker.SPLICED_BYTES && socket.moreMayFollow()) {
            exchange.receiver.spliceResponse(socket, body.remaining());
        }
        if (!socket.splicing() && exchange.receiver.downstreamFull()) {
            paused = true;
            socket.reading(false);
        }
    }

    @Override
    public void onSpliced(long bytes) {
        body.passed(bytes);
        exchange.receiver.onResponseSpliced(bytes);
        if (body.complete()) {
            finish();
        }
    }

    /** Reads a head; returns whether something followed from it that lets reading go on. */
    private boolean readHead(ByteBuf in) {
        if (head == null) {
            if (!skipEmptyLine(in)) {
                return false;
            }
            answerBegun = true;
            head = http.takeResponseHead();
        }
        Progress progress = http.feed(head, in);
        if (progress == Progress.NEED_MORE) {
            return false;
        }
        if (progress == Progress.REFUSED) {
            exchange.receiver.onResponseRefused(head.refusal());
            return false;
        }
        if (exchange.receiver.mustAwaitBody(head)) {
            held = worker.allocator().directBuffer(in.readableBytes()).writeBytes(in);
            limitHeld();
            return false;
        }
        return passHead(in);
    }

    /** Skips one line break before a head: the late end of an earlier response. Returns whether input is left. */
    private boolean skipEmptyLine(ByteBuf in) {
        while (skippedBytes < 2 && Surplus.beginsWithLineBreak(in)) {
            in.skipBytes(1);
            skippedBytes++;
            untidy = true;
        }
        return in.isReadable();
    }

    /** The body of a challenge is read ahead, because a reset would discard it. What follows a 101 waits for the tunnel. */
    private void limitHeld() {
        if (head.status() == 101 || held.readableBytes() >= READ_AHEAD_BYTES) {
            socket.reading(false);
        }
    }

    /** Continues with the response that has waited for the request's body, if there is one. */
    private void readHeld() {
        if (held == null) {
            return;
        }
        ByteBuf rest = held;
        held = null;
        try {
            flush();
            socket.reading(true);
            if (passHead(rest)) {
                read(rest);
            }
        } finally {
            rest.release();
        }
        onTurnEnd();
    }

    /** Hands a complete head to the exchange; returns whether reading goes on. */
    private boolean passHead(ByteBuf in) {
        BodyFraming framing = head.framing(toHead);
        boolean interim = head.status() < 200;
        makePrivateFor(head);
        untidy |= head.bareLineFeeds();
        if (!interim) {
            if (reused && Surplus.responseFollows(head, framing, body, in)) {
                exchange.receiver.onSurplus();
                return false;
            }
            headComplete = true;
            headFlushed = false;
            keepAlive.onResponse(head);
            if (ownership != null) {
                ownership.onFinalResponse(head);
            }
            reusable = head.reusable() && !untidy && keepAlive.allowsReuse() && framing != BodyFraming.UNTIL_CLOSE;
            body.begin(framing, head.contentLength(), HttpWorker.responseRules());
        }
        if (!exchange.receiver.onResponseHead(head, framing, in)) {
            giveBackHead();
            return false;
        }
        giveBackHead();
        if (headComplete) {
            endWhenComplete(in);
        }
        return exchange != null;
    }

    private void readBody(ByteBuf in) {
        for (int bytes = body.nextBytes(in); bytes > 0; bytes = body.nextBytes(in)) {
            exchange.receiver.onResponseData(in, bytes);
            body.taken(bytes);
        }
        if (body.refusal() != null) {
            exchange.receiver.onResponseRefused(body.refusal());
        }
    }

    private void endWhenComplete(ByteBuf in) {
        if (exchange == null || !body.complete()) {
            return;
        }
        if (reused && !headFlushed && Surplus.beginsWithResponse(in)) {
            exchange.receiver.onSurplus();
        } else {
            reusable &= !in.isReadable();
            finish();
        }
    }

    private void finish() {
        BackendCall finished = exchange;
        finished.receiver.onResponseEnd(body.trailersOrNull(), body.trailersLength(), reusable);
    }

    @Override
    public void onTurnEnd() {
        if (exchange != null) {
            headFlushed = true;
            if (socket.splicing()) {
                exchange.receiver.onSpliceTurnEnd();
            }
            exchange.receiver.onResponseReadComplete();
        } else if (releasedTo != null) {
            Pool pool = releasedTo;
            releasedTo = null;
            if (socket.moreMayFollow()) {
                close();
            } else {
                keep(pool);
            }
        }
    }

    @Override
    public void onWritable() {
        if (exchange != null) {
            exchange.onUpstreamWritable();
        }
    }

    @Override
    public void onOutputFailed() {
        if (held != null) {
            worker.execute(this::readHeld);
        }
        onWritable();
    }

    @Override
    public void onInputEnd() {
        inputEnded = true;
        if (held != null) {
            // After a 101 the socket may belong to a tunnel, which has been told of this end.
            readHeld();
            if (exchange == null) {
                return;
            }
        }
        if (exchange == null) {
            closeIdle();
            return;
        }
        if (headComplete) {
            body.inputEnded();
            if (body.complete()) {
                finish();
                return;
            }
        }
        exchange.repeats.onUpstreamLost(answerBegun);
    }

    @Override
    public void onFailed(Throwable cause) {
        broken = true;
        if (Sockets.isFault(cause)) {
            LOG.error("endpoint {}: connection closed after an internal error", endpoint, cause);
        } else if (held != null && head.status() != 101) {
            readHeld();
        }
        lost();
    }

    @Override
    public void onClosed() {
        lost();
    }

    private void lost() {
        if (exchange != null) {
            exchange.repeats.onUpstreamLost(answerBegun);
        } else {
            closeIdle();
        }
    }

    private void giveBackHead() {
        if (head != null) {
            http.giveBack(head);
            head = null;
        }
    }

    @Override
    public TcpSocket detach() {
        LinkLease.watch(socket, null);
        worker.cancelDeadline(idleEnd);
        leaveExchange();
        return socket;
    }

    @Override
    public boolean inputHasEnded() {
        return inputEnded;
    }

    @Override
    public void measure(Footprint footprint) {
        footprint.add(OBJECT_BYTES + body.heldBytes());
        footprint.addQueued(held);
        socket.measure(footprint);
        if (head != null) {
            footprint.add(head.heldBytes());
            footprint.markBlocked();
        }
    }

    @Override
    public void logRefused(Refusal refusal) {
        LOG.warn("endpoint {}: answer not passed on: {}", endpoint, refusal.reason());
    }

    /** Notices a dead keep-alive connection, so that the other idle ones do not each lose a request too. */
    private final class DeliveryCheck extends Deadline {
        private int generation;

        void start() {
            generation = endpoint.connectionGeneration();
            worker.setDeadline(this, DELIVERY_NANOS);
        }

        /** Its client may leave before the deadline. */
        void stop() {
            worker.cancelDeadline(this);
            onDeadline();
        }

        @Override
        protected void onDeadline() {
            if (reused && !answerBegun && socket.counts().retransmitting()) {
                endpoint.distrustConnections(generation);
            }
        }
    }

    /** The end of the longest wait among the idle connections. */
    private final class IdleEnd extends Deadline {
        @Override
        protected void onDeadline() {
            if (exchange == null) {
                closeIdle();
            }
        }
    }
}
