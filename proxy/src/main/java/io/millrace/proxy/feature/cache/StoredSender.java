package io.millrace.proxy.feature.cache;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpDate;
import io.millrace.proxy.traffic.http.Interception;
import io.millrace.proxy.traffic.policy.ByteRange;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ReasonPhrases;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends one stored response to one client, as fast as the client takes it and the body arrives. Threading: the client's worker. */
@NullMarked
final class StoredSender {

    /** What a slow client's socket has to copy at most. */
    private static final int PIECE_BYTES = 64 * 1024;

    /** Other connections get a turn after this much. */
    private static final int TURN_BYTES = 1024 * 1024;

    private static final HeaderName CONTENT_RANGE = HeaderName.of("Content-Range");

    /** A 304 leaves these out (RFC 9110 section 15.4.5). */
    private static final List<HeaderName> OF_BODY =
            List.of(HeaderName.of("Content-Type"), HeaderName.of("Content-Encoding"), CONTENT_RANGE);

    private static final byte[] OK = statusLine(200);

    private final Interception client;
    private final StoredResponse response;
    private StoredBody.@Nullable Reader reader;
    private @Nullable LongAdder servedBytes;

    /** What is left to send; {@link Long#MAX_VALUE} or a little less for an unknown length. */
    private long remaining;

    /** False before the head is sent, and during a write. */
    private boolean ready;

    private @Nullable BodyResumption resumption;
    /** A client that streams from another's request tries a request of its own once for a stall, and once for a cut. */
    private boolean resumesStall;

    private boolean resumesCut;

    private StoredSender(Interception client, StoredResponse response) {
        this.client = client;
        this.response = response;
    }

    /** Returns null if the body can no longer be read. Otherwise {@link #close} must follow. */
    static @Nullable StoredSender open(Interception client, StoredResponse response) {
        StoredSender sender = new StoredSender(client, response);
        sender.reader = response.body.open(sender::resumeLater);
        return sender.reader == null ? null : sender;
    }

    /**
     * Sends the response, or what the client's conditions and range leave of it.
     *
     * @param bytesCounter counts the body; null if the backend has sent it for this client
     */
    void start(CacheHeaders added, @Nullable LongAdder bytesCounter) {
        servedBytes = bytesCounter;
        resumesStall = bytesCounter != null;
        resumesCut = bytesCounter != null;
        RequestHead request = client.forwarded();
        long length = response.body.length();
        boolean notModified = Conditions.notModified(request, response);
        ByteRange range = notModified ? null : Conditions.range(request, response, length);
        if (notModified || range != null) {
            buildHead(notModified, range, length, added);
        } else {
            reuseHead(length, added);
        }
        remaining = length < 0 ? Long.MAX_VALUE : length;
        if (range != null) {
            Objects.requireNonNull(reader).skip(range.start());
            remaining = range.length();
        }
        if (client.sendHead()) {
            ready = true;
            resume();
        }
    }

    private void reuseHead(long length, CacheHeaders added) {
        RecentHeads heads = RecentHeads.of(client.worker());
        ResponseHead recent = heads.find(response, length, added);
        if (recent == null) {
            heads.put(response, added, buildHead(false, null, length, added));
        } else {
            client.copyHead(recent);
        }
    }

    private ResponseHead buildHead(boolean notModified, @Nullable ByteRange range, long length, CacheHeaders added) {
        int status = notModified ? 304 : range == null ? response.status : range.length() == 0 ? 416 : 206;
        long sentLength = range == null ? length : range.length();
        String last = (sentLength < 0 || notModified ? "" : "Content-Length: " + sentLength + "\r\n") + added.lines()
                + "\r\n";
        // A 416 with the stored headers could be cached by the client in place of the response.
        byte[] headers = status == 416 ? ("Date: " + HttpDate.now() + "\r\n").getBytes(ISO_8859_1) : response.headers;
        ResponseHead head =
                client.parseHead(status == 200 ? OK : statusLine(status), headers, last.getBytes(ISO_8859_1));
        for (int field = 0; status != response.status && field < head.fieldCount(); field++) {
            for (HeaderName name : notModified ? OF_BODY : List.of(CONTENT_RANGE)) {
                if (name.matches(head, field)) {
                    head.drop(field);
                }
            }
        }
        if (range != null) {
            head.add(CONTENT_RANGE, range.contentRange(length));
        }
        return head;
    }

    private static byte[] statusLine(int status) {
        return ("HTTP/1.1 " + status + " " + ReasonPhrases.of(status) + "\r\n").getBytes(ISO_8859_1);
    }

    private void resumeLater() {
        client.worker().tryExecute(this::resume);
    }

    /** Sends what the client has room for. */
    void resume() {
        StoredBody.Reader body = reader;
        if (!ready || body == null) {
            return;
        }
        if (resumption != null && resumption.tookOver()) {
            resumption.resume();
            return;
        }
        ready = false;
        // The request may end in any write, and its reference with it.
        response.body.retain();
        try {
            send(body);
        } finally {
            response.body.release();
        }
    }

    private void send(StoredBody.Reader body) {
        long turnEnd = remaining - TURN_BYTES;
        while (remaining > 0 && client.open()) {
            if (remaining <= turnEnd) {
                resumeLater();
                pause();
                return;
            }
            if (client.full()) {
                ready = true;
                return;
            }
            ByteBuf piece = client.open() ? body.peek(Math.min(remaining, PIECE_BYTES)) : null;
            if (piece != null) {
                write(piece, body);
            } else if (client.open() && !tryContinue(body.await())) {
                return;
            }
        }
        if (client.open()) {
            client.complete();
        }
    }

    private void write(ByteBuf piece, StoredBody.Reader body) {
        if (resumption != null) {
            // It was only a pause.
            resumption.cancel();
            resumption = null;
            resumesStall = true;
        }
        int bytes = piece.readableBytes();
        client.data(piece, bytes);
        body.skip(bytes);
        remaining -= bytes;
        if (servedBytes != null) {
            servedBytes.add(bytes);
        }
    }

    /** Acts on why the body had nothing to read. Returns whether sending goes on now. */
    private boolean tryContinue(StoredBody.@Nullable State why) {
        if (why == StoredBody.State.COMPLETE) {
            remaining = 0;
        }
        if (why == null || remaining == 0) {
            return true;
        }
        boolean cut = why == StoredBody.State.BROKEN;
        if (resumption == null && (cut ? resumesCut : why == StoredBody.State.STALLED && resumesStall)) {
            resumesStall = false;
            resumesCut = !cut;
            resumption = new BodyResumption(
                    client, response, Objects.requireNonNull(reader), remaining, this::onResumptionUseless);
            resumption.start();
        } else if (resumption == null && cut) {
            client.fail(Failure.ANSWER_CUT);
            return false;
        }
        client.awaitBody();
        pause();
        return false;
    }

    private void onResumptionUseless() {
        resumption = null;
        resumeLater();
    }

    private void pause() {
        ready = true;
        client.flush();
    }

    void close() {
        if (resumption != null) {
            resumption.cancel();
        }
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }
}
