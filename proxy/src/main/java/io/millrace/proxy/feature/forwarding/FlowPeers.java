package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.sessionsync.shared.SharedState;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Connects a {@link FlowExchange} to the cluster. */
@NullMarked
record FlowPeers(SharedState shared) implements FlowExchange.Peers {
    static final ReportTopic TOPIC = new ReportTopic(12);

    @Override
    public void publish(byte[] report) {
        TOPIC.publish(shared.reports(), report);
    }

    @Override
    public Map<String, ByteBuffer> reports() {
        return TOPIC.current(shared.reports());
    }

    @Override
    public void send(String peer, byte[] message) {
        shared.messages().send(peer, TOPIC.number(), message);
    }
}
