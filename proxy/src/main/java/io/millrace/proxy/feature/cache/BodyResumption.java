package io.millrace.proxy.feature.cache;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.Fetch;
import io.millrace.proxy.traffic.http.Interception;
import io.millrace.proxy.traffic.policy.ByteRange;
import io.millrace.proxy.traffic.policy.InternalRedirect;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * A client's own request for the rest of a body that it was streaming from another client's request, which has stalled or
 * failed. Two versions are never mixed: the rest is a range with the same strong ETag, or follows the very bytes that the
 * client already has.
 *
 * <p>Threading: the client's worker.
 */
@NullMarked
final class BodyResumption implements Fetch.Listener {

    private final Interception client;
    private final StoredResponse shared;
    private final StoredBody.Reader sent;
    private final ByteRange rest;
    private final Runnable onUseless;
    private final Fetch fetch;

    private long uncomparedBytes;
    private long missingBytes;

    /**
     * @param place the client's place in the shared body, whose length is known
     * @param onUseless runs if the request ends before the client has got any of it
     */
    BodyResumption(
            Interception client,
            StoredResponse shared,
            StoredBody.Reader place,
            long missingBytes,
            Runnable onUseless) {
        this.client = client;
        this.shared = shared;
        this.sent = place.fromStart();
        this.rest = new ByteRange(place.position(), missingBytes);
        this.missingBytes = missingBytes;
        this.onUseless = onUseless;
        this.fetch = client.newFetch(this);
    }

    /** Whether another request is likely to bring the same body. A generated page often differs each time. */
    static boolean suits(StoredResponse response) {
        return response.body.length() >= 0 && (response.etag != null || response.lastModified != null);
    }

    void start() {
        Conditions.removeAll(fetch.head());
        if (shared.etag != null && !shared.etag.startsWith("W/")) {
            fetch.head().add(Conditions.RANGE, "bytes=" + rest.start() + "-" + (rest.start() + rest.length() - 1));
            fetch.head().add(Conditions.IF_RANGE, shared.etag);
        }
        client.start(fetch, false);
    }

    /** Whether the client has got bytes from this request, and so has left the shared body. */
    boolean tookOver() {
        return missingBytes < rest.length();
    }

    void resume() {
        fetch.resume();
    }

    void cancel() {
        fetch.cancel();
    }

    @Override
    public void onHead(ResponseHead head, BodyFraming framing) {
        HeaderLines headers = HeaderLines.of(head);
        long length = shared.body.length();
        boolean whole = head.status() == shared.status && head.contentLength() == length;
        boolean range = head.status() == 206
                && fetch.head().find(Conditions.RANGE) >= 0
                && headers.list("Content-Range").equals(rest.contentRange(length));
        uncomparedBytes = whole ? rest.start() : 0;
        // The client has the shared response's headers, so they must hold for this body too.
        boolean sameHeaders = Objects.equals(shared.etag, headers.value("ETag"))
                && head.find(InternalRedirect.HEADER) < 0
                && Freshness.of(headers, WallClock.source().instant(), 0).shareable();
        if (!(whole || range) || !sameHeaders) {
            onFailure(Failure.ANSWER_CUT);
        }
    }

    @Override
    public void onData(ByteBuf source, int bytes) {
        ByteBuf data = source.readSlice(bytes);
        while (uncomparedBytes > 0 && data.isReadable()) {
            ByteBuf known = Objects.requireNonNull(sent.peek(Math.min(uncomparedBytes, data.readableBytes())));
            if (!ByteBufUtil.equals(known, data.readSlice(known.readableBytes()))) {
                onFailure(Failure.ANSWER_CUT);
                return;
            }
            sent.skip(known.readableBytes());
            uncomparedBytes -= known.readableBytes();
        }
        int wanted = (int) Math.min(missingBytes, data.readableBytes());
        if (wanted > 0) {
            missingBytes -= wanted;
            client.data(data, wanted);
            if (missingBytes == 0 && client.open()) {
                client.complete();
            }
        }
    }

    @Override
    public void onFlush() {
        client.flush();
    }

    @Override
    public boolean full() {
        return tookOver() && client.full();
    }

    /** The last byte that the client needs cancels the fetch, so this body was too short. */
    @Override
    public void onEnd() {
        onFailure(Failure.ANSWER_CUT);
    }

    @Override
    public void onFailure(Failure failure) {
        fetch.cancel();
        if (tookOver()) {
            client.fail(failure);
        } else {
            onUseless.run();
        }
    }
}
