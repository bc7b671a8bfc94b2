package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.tap.ClientCounter;
import io.millrace.proxy.traffic.tap.TapPoint;
import io.millrace.proxy.traffic.tap.Timeline;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.net.InetAddress;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Shows an {@link Exchange} to the taps of its worker. Without a tap it does nothing. Reused for each request. */
@NullMarked
final class ExchangeTap {

    private final Exchange exchange;
    private @Nullable Timeline timeline;

    /** Whether the timeline is a part of another request's capture. */
    private boolean branch;

    ExchangeTap(Exchange exchange) {
        this.exchange = exchange;
    }

    /** Captures the current request, unless that is done already. It is partial if the request has begun earlier. */
    void capture(boolean partial) {
        TapPoint taps = exchange.http.taps();
        if (taps.counter() != null) {
            // The request remembers it, because its head is gone by its end.
            exchange.request.realClient();
        }
        String listener = taps.active() ? exchange.downstream.listenerOrNull() : null;
        if (listener == null || (timeline != null && !timeline.capture().closed())) {
            return;
        }
        Request request = exchange.request;
        RequestHead head = request.hasHead() ? request.head() : null;
        Capture.Arrival arrival = new Capture.Arrival(
                listener,
                exchange.downstream.spoken(),
                client(),
                request.plan().label(),
                exchange.recorder.requestId(request));
        Capture capture = new Capture(
                arrival,
                head == null ? null : Capture.RequestLine.of(head),
                exchange.course().arrivedNanos(),
                partial);
        timeline = taps.follow(capture, head, () -> exchange.recorder.state(request.user(), exchange.phase()));
        if (timeline != null && head != null && !partial) {
            capture.droppedHeaders(DroppedHeaders.of(head, request.trusted()));
        }
    }

    void droppingGrpcMetadata(RequestHead head) {
        if (timeline != null && !branch && !timeline.capture().closed()) {
            Capture capture = timeline.capture();
            capture.droppedHeaders(DroppedHeaders.withGrpcMetadata(capture.droppedHeaders(), head));
        }
    }

    /** Records the steps of this internal request in the capture of {@code client}. */
    void branchFrom(Exchange client, String sender) {
        Timeline parent = client.tap.timeline;
        branch = true;
        timeline = parent == null ? null : parent.branch(sender);
    }

    void policy(PolicyCounter counter, @Nullable String reason) {
        if (timeline != null) {
            timeline.capture().policy(counter.policy(), counter.outcome(), reason);
        }
    }

    void attempt(Pool pool, Endpoint endpoint, boolean trial) {
        if (timeline != null) {
            timeline.attempt(pool, endpoint, trial);
        }
    }

    void waitFor(String kind, Pool pool) {
        if (timeline != null) {
            timeline.waitFor(kind, pool);
        }
    }

    void connected() {
        if (timeline != null) {
            timeline.connected();
        }
    }

    void responded(int status, int grpcStatus) {
        if (timeline != null) {
            timeline.responded(status, grpcStatus);
        }
    }

    void finishStep(@Nullable String failure) {
        if (timeline != null) {
            timeline.finish(failure);
        }
    }

    void sending(ResponseHead head) {
        if (timeline != null && !branch) {
            timeline.capture().response(head);
        }
    }

    void end() {
        finishStep(null);
        capture(true);
        if (timeline != null && !branch) {
            exchange.http.taps().end(timeline.capture(), exchange.recorder.state(exchange.request.user(), null));
        }
        timeline = null;
        ClientCounter counter = exchange.http.taps().counter();
        if (counter != null && exchange.downstream.listenerOrNull() != null) {
            counter.requestEnded(client(), exchange.course(), exchange.recorder.outcome.counted());
        }
    }

    InetAddress client() {
        return exchange.request.realClient().address().getAddress();
    }

    int heldBytes() {
        return timeline == null || branch ? 0 : timeline.capture().heldBytes();
    }
}
