package io.millrace.proxy.node.cluster;

import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.sessionsync.shared.NodeReports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges the session ticket keys of listeners with the same name, so that a client resumes its TLS session on any
 * node. Each node reports all keys that it has, so they outlive the node that made them. Only for a cluster with mTLS.
 *
 * <pre>
 *   report  version 1  {listener  length 2  keys}*
 * </pre>
 *
 * <p>Threading: any thread but a worker. Limits: listeners that do not fit into a report keep their keys to themselves.
 */
@NullMarked
public final class TicketSharing implements Runnable {
    public static final ReportTopic TOPIC = new ReportTopic(8);

    private static final Logger LOG = LoggerFactory.getLogger(TicketSharing.class);

    private static final int VERSION = 1;
    private static final int MAX_LISTENER_BYTES = 4096;

    private final NodeReports reports;
    private final Supplier<Map<String, ServerTls>> listeners;
    private boolean warned;

    public TicketSharing(NodeReports reports, Supplier<Map<String, ServerTls>> listeners) {
        this.reports = reports;
        this.listeners = listeners;
    }

    @Override
    public synchronized void run() {
        Map<String, ServerTls> own = new TreeMap<>(listeners.get());
        TOPIC.current(reports).forEach((node, report) -> {
            try {
                merge(report, own);
            } catch (IOException | RuntimeException e) {
                if (!warned) {
                    warned = true;
                    LOG.warn("cannot use the TLS ticket keys of node {}: {}", node, e.toString());
                }
            }
        });
        TOPIC.publish(reports, encode(own));
    }

    private static void merge(ByteBuffer report, Map<String, ServerTls> own) throws IOException {
        byte[] bytes = new byte[report.remaining()];
        report.get(bytes);
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        if (in.read() != VERSION) {
            return;
        }
        while (in.available() > 0) {
            ServerTls listener = own.get(in.readUTF());
            byte[] keys = in.readNBytes(in.readUnsignedShort());
            if (listener != null && keys.length > 0) {
                listener.mergeTicketKeys(new DataInputStream(new ByteArrayInputStream(keys)));
            }
        }
    }

    private static byte[] encode(Map<String, ServerTls> own) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.write(VERSION);
            for (Map.Entry<String, ServerTls> listener : own.entrySet()) {
                if (bytes.size() + MAX_LISTENER_BYTES <= NodeReports.MAX_BYTES) {
                    ByteArrayOutputStream keys = new ByteArrayOutputStream();
                    listener.getValue().shareTicketKeys(new DataOutputStream(keys));
                    out.writeUTF(listener.getKey());
                    out.writeShort(keys.size());
                    keys.writeTo(out);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }
}
