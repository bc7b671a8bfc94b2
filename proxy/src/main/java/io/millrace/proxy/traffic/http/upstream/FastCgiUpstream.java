package io.millrace.proxy.traffic.http.upstream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import io.millrace.healthcheck.fastcgi.FastCgiParams;
import io.millrace.healthcheck.fastcgi.FastCgiParser;
import io.millrace.healthcheck.fastcgi.Records;
import io.millrace.healthcheck.probe.UnixAddress;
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
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpDate;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.Outgoing;
import io.millrace.proxy.traffic.http.PrivateUpstream;
import io.millrace.proxy.traffic.http.UpstreamConnection;
import io.millrace.proxy.traffic.http.UpstreamStream;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A FastCGI connection to an endpoint. It carries one request, because an idle connection would hold a worker of the
 * server. Only END_REQUEST completes the response.
 *
 * <p>Threading: its worker.
 */
@NullMarked
final class FastCgiUpstream extends LoneUpstream
        implements UpstreamConnection, UpstreamStream, SocketHandler, FastCgiParser.Listener, LinkLease.User {

    private static final Logger LOG = LoggerFactory.getLogger(FastCgiUpstream.class);

    /** The heap of a connection without its socket. */
    private static final int OBJECT_BYTES = 320;

    /** How long the server has to close first, which leaves TIME_WAIT to it and saves this node's source ports. */
    private static final long CLOSE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** TCP keepalive takes four system calls, and most connections are over before it could matter. */
    private static final long KEEPALIVE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** More than the padding and the records that end a response. */
    private static final int END_BYTES = 64;

    /** php-fpm sends exactly these lines with its ping and status pages. */
    private static final String STATUS_PAGE_HEADERS = """
            Expires: Thu, 01 Jan 1970 00:00:00 GMT\r
            Cache-Control: no-cache, no-store, must-revalidate, max-age=0\r
            """;

    private static final byte[] NOT_FOUND = "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n".getBytes(ISO_8859_1);

    private final HttpWorker http;
    private final Worker worker;
    private final Endpoint endpoint;
    private final TcpSocket socket;
    private final Outgoing out;
    private final FastCgiParser parser = new FastCgiParser(this);
    private final Timer timer = new Timer();

    private @Nullable BackendCall call;
    private @Nullable ScriptErrors errors;
    private @Nullable String invalid;
    private @Nullable Runnable onStopped;

    /** The body in the records of one read, so that it costs one write to the client. Null between reads. */
    private @Nullable ByteBuf gathered;

    /** What the head allows of further body bytes; negative for any number. */
    private long bodyLeft;

    private boolean writesBody;
    private boolean ended;
    private boolean broken;

    private FastCgiUpstream(HttpWorker http, Endpoint endpoint, TcpSocket socket) {
        this.http = http;
        this.worker = http.worker();
        this.endpoint = endpoint;
        this.socket = socket;
        this.out = new Outgoing(socket, worker.spareBuffers());
    }

    /** Ownership: takes the connected socket. */
    static FastCgiUpstream over(TcpSocket socket, Endpoint endpoint, Pool pool, HttpWorker http) {
        FastCgiUpstream upstream = new FastCgiUpstream(http, endpoint, socket);
        socket.handler(upstream);
        LinkLease.watch(socket, upstream);
        socket.reading(true);
        upstream.setTimer(
                KEEPALIVE_DELAY_NANOS,
                () -> socket.keepAlive(pool.config().connections().keepalive()));
        return upstream;
    }

    // ---- the request

    @Override
    public void begin(BackendCall carried) {
        call = carried;
        joinBusy(endpoint.busy(worker));
        LinkLease.countRequest(socket);
        byte[] head = httpHead(carried);
        FastCgiParams params = new FastCgiParams(requireNonNull(carried.fastCgiParams()), head.length + 128);
        params.addHead(head);
        if (params.oversized()) {
            // Later, because the caller goes on with the exchange.
            worker.execute(this::refuseHead);
            return;
        }
        params.writeRequest(out.room(params.maxRequestBytes()));
        writesBody = carried.head().hasBody();
        if (!writesBody) {
            Records.writeStdin(out.room(Records.HEADER_BYTES), 0);
        }
    }

    /** The script gets the same headers as an HTTP backend. */
    private byte[] httpHead(BackendCall carried) {
        ByteBuf text = worker.spareBuffers().take(carried.maxHeadBytes(endpoint));
        carried.writeHead(text, endpoint);
        byte[] head = new byte[text.readableBytes()];
        text.readBytes(head);
        worker.spareBuffers().giveBack(text);
        return head;
    }

    private void refuseHead() {
        if (call != null) {
            call.fail(Failure.HEAD_TOO_LONG);
        }
    }

    @Override
    public void requestData(ByteBuf source, int bytes) {
        int left = bytes;
        while (left > 0 && writesBody && !socket.outputEnded()) {
            int piece = Math.min(left, Records.MAX_CONTENT_BYTES);
            Records.writeStdin(out.room(Records.HEADER_BYTES), piece);
            out.send(source, piece);
            left -= piece;
        }
        source.skipBytes(left);
    }

    @Override
    public void requestEnd(byte @Nullable [] trailers, int trailersLength) {
        if (writesBody) {
            Records.writeStdin(out.room(Records.HEADER_BYTES), 0);
        }
    }

    @Override
    public void flush() {
        out.flush();
    }

    @Override
    public boolean writable() {
        return out.writable();
    }

    @Override
    public boolean blocked() {
        return out.blocked();
    }

    @Override
    public void onWritable() {
        if (call != null) {
            call.onUpstreamWritable();
        }
    }

    /** The server may have responded without reading the body, so reading goes on. */
    @Override
    public void onOutputFailed() {
        onWritable();
    }

    // ---- the response

    @Override
    public void onData(ByteBuf in) {
        if (call == null) {
            closeIdle();
            return;
        }
        parser.read(in);
        passGathered();
        if (call != null && parser.begun() && call.receiver.downstreamFull()) {
            socket.reading(false);
        }
    }

    @Override
    public void onHead(byte[] statusLine, byte[] headers, int headersLength) {
        BackendCall current = requireNonNull(call);
        ResponseHead head = http.takeResponseHead();
        // PHP takes its status path from PATH_INFO if cgi.fix_pathinfo is 0, or if the script is missing below a file.
        if (requireNonNull(current.fastCgiParams()).hasPathInfo()
                && new String(headers, 0, headersLength, ISO_8859_1).contains(STATUS_PAGE_HEADERS)) {
            head.feed(NOT_FOUND, 0, NOT_FOUND.length);
        } else {
            head.feed(statusLine, 0, statusLine.length);
            head.feed(headers, 0, headersLength);
        }
        if (head.advance() == Progress.COMPLETE) {
            HttpDate.addTo(head);
            head.adoptAdded();
            BodyFraming framing = head.framing(current.toHead());
            bodyLeft = framing == BodyFraming.NONE ? 0 : head.contentLength();
            // Like the last chunk, END_REQUEST proves that a body is complete, so the cache may store it.
            current.receiver.onResponseHead(head, bodyLeft < 0 ? BodyFraming.CHUNKED : framing, null);
        } else {
            current.receiver.onResponseRefused(head.refusal());
        }
        http.giveBack(head);
    }

    /** Drops what exceeds the Content-Length, such as a line break after the end of a script. */
    @Override
    public void onBody(ByteBuf in, int bytes) {
        int allowed = bodyLeft < 0 ? bytes : (int) Math.min(bytes, bodyLeft);
        if (allowed == 0) {
            return;
        }
        bodyLeft -= bodyLeft < 0 ? 0 : allowed;
        if (gathered == null && in.readableBytes() - bytes > END_BYTES) {
            gathered = worker.allocator().directBuffer(in.readableBytes());
        }
        if (gathered == null) {
            requireNonNull(call).receiver.onResponseData(in, allowed);
        } else {
            gathered.writeBytes(in, allowed);
        }
    }

    private void passGathered() {
        ByteBuf body = gathered;
        gathered = null;
        if (body != null) {
            try {
                if (call != null) {
                    call.receiver.onResponseData(body, body.readableBytes());
                }
            } finally {
                body.release();
            }
        }
    }

    @Override
    public void onStderr(ByteBuf in, int bytes) {
        if (errors == null) {
            errors = new ScriptErrors();
        }
        errors.append(in, bytes);
    }

    @Override
    public void onEnd() {
        ended = true;
        passGathered();
        if (call != null && bodyLeft > 0) {
            lost();
        } else if (call != null) {
            call.receiver.onResponseEnd(null, 0, false);
        }
    }

    @Override
    public void onRefused() {
        requireNonNull(call).repeats.onUpstreamRefused();
    }

    @Override
    public void onInvalid(String reason) {
        invalid = reason;
        requireNonNull(call).receiver.onResponseRefused(Refusal.BAD_STATUS_LINE);
    }

    @Override
    public void logRefused(Refusal refusal) {
        LOG.warn("endpoint {}: invalid FastCGI response: {}", endpoint, invalid == null ? refusal.reason() : invalid);
    }

    @Override
    public void onTurnEnd() {
        if (call != null && parser.begun()) {
            call.receiver.onResponseReadComplete();
        }
    }

    @Override
    public void resume() {
        socket.reading(true);
    }

    // ---- ends

    @Override
    public void onInputEnd() {
        lost();
    }

    @Override
    public void onFailed(Throwable cause) {
        broken = true;
        if (Sockets.isFault(cause)) {
            LOG.error("endpoint {}: FastCGI connection closed after an internal error", endpoint, cause);
        }
        lost();
    }

    @Override
    public void onClosed() {
        lost();
    }

    private void lost() {
        if (call == null) {
            closeIdle();
        } else {
            call.repeats.onUpstreamLost(parser.begun());
        }
    }

    @Override
    protected void onEndpointDown() {
        if (call != null && !parser.begun()) {
            call.repeats.onEndpointDown();
        }
    }

    @Override
    public void onLinkDown() {
        if (call == null) {
            closeIdle();
        } else {
            call.repeats.onLinkDown(parser.begun());
        }
    }

    @Override
    public void release(Pool pool) {
        cancel();
    }

    @Override
    public void cancel() {
        leave();
        if (ended && !UnixAddress.isUnix(endpoint.address()) && !socket.inputEndFollows()) {
            closeAtInput(CLOSE_WAIT_NANOS, () -> {});
        } else {
            closeIdle();
        }
    }

    /** PHP notices a closed connection only when it writes, so its first output shows that the script stops. */
    @Override
    public void cancel(long timeoutNanos, Runnable stopped) {
        leave();
        closeAtInput(timeoutNanos, stopped);
        if (parser.begun() || blocked()) {
            closeIdle();
        }
    }

    private void leave() {
        call = null;
        leaveBusy();
        parser.stop();
        passGathered();
        out.discard();
        if (errors != null) {
            errors.log(endpoint, worker.nowNanos());
            errors = null;
        }
    }

    private void closeAtInput(long timeoutNanos, Runnable closed) {
        onStopped = closed;
        setTimer(timeoutNanos, this::closeIdle);
        socket.reading(true);
    }

    private void setTimer(long delayNanos, Runnable action) {
        timer.action = action;
        worker.setDeadline(timer, delayNanos);
    }

    @Override
    public void closeIdle() {
        Runnable stopped = onStopped;
        onStopped = null;
        worker.cancelDeadline(timer);
        LinkLease.close(socket);
        if (stopped != null) {
            stopped.run();
        }
    }

    @Override
    public void displace() {
        closeIdle();
    }

    // ---- what kind of connection it is

    @Override
    public Endpoint endpoint() {
        return endpoint;
    }

    @Override
    public UpstreamStream newStream() {
        return this;
    }

    @Override
    public boolean multiplexed() {
        return false;
    }

    @Override
    public boolean broken() {
        return broken;
    }

    @Override
    public void measure(Footprint footprint) {
        footprint.add(OBJECT_BYTES + parser.heldBytes() + (errors == null ? 0 : ScriptErrors.MAX_BYTES));
        socket.measure(footprint);
    }

    @Override
    public boolean reused() {
        return false;
    }

    @Override
    public @Nullable PrivateUpstream ownershipOrNull() {
        return null;
    }

    @Override
    public boolean endedForClients() {
        return false;
    }

    @Override
    public void spliceRequest(TcpSocket source, long bytes) {
        // The body needs record headers.
    }

    @Override
    public TcpSocket detach() {
        throw new IllegalStateException("FastCGI cannot switch protocols");
    }

    @Override
    public boolean inputHasEnded() {
        return ended;
    }

    private static final class Timer extends Deadline {

        Runnable action = () -> {};

        @Override
        protected void onDeadline() {
            action.run();
        }
    }
}
