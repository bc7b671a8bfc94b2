package io.millrace.proxy.node;

import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.node.cluster.NodeCluster;
import io.millrace.sessionsync.engine.EngineException;
import io.millrace.sessionsync.shared.NodeReports;
import io.millrace.sessionsync.shared.SharedState;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Passes on the node's place in its cluster. The old process leaves and the successor joins on the same port; until then the
 * successor goes by the peers' last reports, and the peers by this node's.
 */
@NullMarked
final class ClusterUpgrade implements UpgradePart {

    private static final TransferMessage.Kind MEMBERSHIP = new TransferMessage.Kind("cluster");
    private static final TransferMessage.Kind PEER = new TransferMessage.Kind("cluster peer");

    private final NodeCluster cluster;
    private final SharedState shared;

    ClusterUpgrade(NodeCluster cluster, SharedState shared) {
        this.cluster = cluster;
        this.shared = shared;
    }

    /** Starts the successor's side of a cluster, which joins after the release; null if the configuration has none. */
    static @Nullable NodeCluster prepare(
            Config config, TlsSetup tls, List<Worker> workers, SharedState shared, Inheritance inheritance)
            throws EngineException, IOException {
        ClusterConfig next = config.cluster();
        if (next == null) {
            return null;
        }
        List<TransferMessage> offered = inheritance.take(MEMBERSHIP);
        DataInputStream in = offered.isEmpty() ? null : offered.get(0).body();
        boolean samePort = in != null && in.readInt() == next.bind().getPort();
        NodeCluster cluster = NodeCluster.prepare(config, tls.cluster(), workers, samePort);
        try {
            if (in != null && in.readUTF().equals(next.name())) {
                cluster.thread().transfer(transfer -> {
                    transfer.readControl(in);
                    return true;
                });
            }
            for (TransferMessage peer : inheritance.take(PEER)) {
                new ClusterUpgrade(cluster, shared).receive(peer);
            }
        } catch (IOException e) {
            cluster.close();
            throw e;
        }
        inheritance.onceReleased(() -> {
            shared.reports().onJoining(NanoClock.now());
            cluster.join();
        });
        return cluster;
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        shared.announceSuccessor(true);
        successor.send(cluster.thread()
                .transfer(transfer -> TransferMessage.of(MEMBERSHIP, out -> {
                    out.writeInt(cluster.config().bind().getPort());
                    out.writeUTF(cluster.config().name());
                    transfer.writeControl(out);
                })));
        sendPeers(successor);
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        sendPeers(successor);
    }

    @Override
    public void resume() {
        shared.announceSuccessor(false);
        cluster.thread().endTransfer();
    }

    @Override
    public void release(TransferSink successor) {
        cluster.leave();
    }

    private void sendPeers(TransferSink successor) throws IOException {
        Map<String, Map<Integer, ByteBuffer>> peers = new HashMap<>();
        for (int topic = 0; topic < NodeReports.TOPICS; topic++) {
            for (Map.Entry<String, ByteBuffer> each :
                    shared.reports().current(topic).entrySet()) {
                peers.computeIfAbsent(each.getKey(), peer -> new HashMap<>()).put(topic, each.getValue());
            }
        }
        for (Map.Entry<String, Map<Integer, ByteBuffer>> peer : peers.entrySet()) {
            successor.send(TransferMessage.of(PEER, out -> {
                out.writeUTF(cluster.config().name());
                out.writeUTF(peer.getKey());
                out.writeByte(peer.getValue().size());
                for (Map.Entry<Integer, ByteBuffer> report : peer.getValue().entrySet()) {
                    out.writeByte(report.getKey());
                    TransferMessage.writeBytes(out, report.getValue());
                }
            }));
        }
    }

    @Override
    public boolean receive(TransferMessage message) throws IOException {
        if (!message.kind().equals(PEER)) {
            return false;
        }
        DataInputStream in = message.body();
        if (in.readUTF().equals(cluster.config().name())) {
            String peer = in.readUTF();
            Map<Integer, ByteBuffer> reports = new HashMap<>();
            for (int left = in.readByte(); left > 0; left--) {
                reports.put(in.readUnsignedByte(), ByteBuffer.wrap(TransferMessage.readBytes(in)));
            }
            reports.keySet().removeIf(topic -> topic >= NodeReports.TOPICS);
            shared.reports().inherit(peer, reports, NanoClock.now());
        }
        return true;
    }
}
