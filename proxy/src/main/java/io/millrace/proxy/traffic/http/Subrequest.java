package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.policy.SubrequestResponse;
import io.millrace.proxy.traffic.policy.SubrequestResponse.Header;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request without a body that a policy sends to a pool while its client's request waits.
 *
 * <p>It takes the client's place in an {@link Exchange} of its own, so it has the pool's balancing, health, TLS, retries
 * and pooled connections. It counts in the metrics of the pool, not in those of the listener.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class Subrequest extends InternalStream {
    private static final int MAX_BODY_BYTES = 64 * 1024;

    /** The head is made from one that has passed its listener's limits. */
    private static final HeadRules RULES =
            new HeadRules(Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE, HeadRules.UnderscoreNames.ALLOW);

    private final Consumer<SubrequestResponse> listener;
    private final List<Header> headers = new ArrayList<>();
    private final StringBuilder body = new StringBuilder();
    private int headBytes;
    private int status;
    private boolean bodyTooLarge;

    /** The listener is called once, unless {@link #cancel} comes first. */
    Subrequest(Request original, Consumer<SubrequestResponse> listener) {
        super(original);
        exchange.tap.branchFrom((Exchange) original.owner(), "auth");
        this.listener = listener;
    }

    /** @param text a complete HTTP/1.1 request head, one character for each byte */
    void start(RoutePlan plan, String text, HttpSettings settings, Client client) {
        RequestHead head = exchange.http.takeRequestHead(RULES);
        byte[] bytes = text.getBytes(ISO_8859_1);
        System.arraycopy(bytes, 0, head.room(bytes.length), 0, bytes.length);
        head.fed(bytes.length);
        if (head.advance() != Progress.COMPLETE) {
            throw new IllegalArgumentException("invalid subrequest: " + head.refusal());
        }
        exchange.http.worker().memory().noteGrowth(head.heldBytes());
        exchange.beginSubrequest(plan, head, settings, client);
    }

    void cancel() {
        exchange.abandon(Failure.CLIENT_GONE);
        exchange.dispose();
    }

    void addTo(Footprint footprint) {
        footprint.add(headBytes + body.capacity());
        exchange.addTo(footprint);
    }

    @Override
    public boolean writable() {
        return true;
    }

    @Override
    public void answerHead(ResponseHead head, BodyFraming received) {
        status = head.status();
        headBytes = head.length();
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field) && head.kind(field) != FieldName.CONTENT_LENGTH) {
                int start = head.nameStart(field);
                String name = new String(head.bytes(), start, head.nameEnd(field) - start, ISO_8859_1);
                headers.add(new Header(name, head.value(field)));
            }
        }
    }

    @Override
    public void answerData(ByteBuf source, int bytes) {
        bodyTooLarge |= body.length() + bytes > MAX_BODY_BYTES;
        if (bodyTooLarge) {
            source.skipBytes(bytes);
        } else {
            body.append(source.readCharSequence(bytes, ISO_8859_1));
        }
    }

    @Override
    public void answerEnd(byte @Nullable [] trailers, int trailersLength) {
        exchange.dispose();
        listener.accept(new SubrequestResponse(status, headers, bodyTooLarge ? "" : body.toString(), false, false));
    }

    @Override
    public void abortAnswer(Failure failure) {
        exchange.dispose();
        listener.accept(new SubrequestResponse(
                Math.max(502, failure.status()), List.of(), "", true, failure == Failure.OVERLOADED));
    }
}
