package io.millrace.proxy.control.decision;

import io.millrace.sessionsync.shared.NodeReports;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A topic of the reports that cluster nodes exchange. Its user declares it as a constant, with an unused number. */
@NullMarked
public record ReportTopic(int number) {

    /** Replaces this node's report. */
    public void publish(NodeReports reports, byte[] content) {
        reports.publish(number, content);
    }

    /** The reports of the other nodes, by node name. */
    public Map<String, ByteBuffer> current(NodeReports reports) {
        return reports.current(number);
    }
}
