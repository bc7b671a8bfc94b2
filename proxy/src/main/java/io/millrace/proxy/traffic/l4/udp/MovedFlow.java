package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.transfer.InheritedSockets;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A flow on its way to a successor. Instants are of the machine's monotonic clock, which both processes read.
 *
 * @param socket the old process's number for the backend socket
 * @param egress the name of its link; empty for none
 * @param perEndpoint whether the client has a flow for each endpoint, as with {@code requests}
 * @param turnLeft see {@link UdpFlow#beginTurn}
 */
@NullMarked
public record MovedFlow(
        int socket,
        InetSocketAddress client,
        InetSocketAddress local,
        FlowTarget target,
        String egress,
        boolean perEndpoint,
        int turnLeft,
        boolean betweenTurns,
        boolean answered,
        @Nullable AffinityOutcome affinity,
        FlowProgress progress) {

    /** Identifies an endpoint within the listener's pool. */
    record FlowTarget(String zone, InetSocketAddress address) {
        static FlowTarget of(Endpoint endpoint) {
            return new FlowTarget(endpoint.identity().zone(), endpoint.address());
        }
    }

    /** What the limits, the idle timeout and the access log need. */
    record FlowProgress(
            long begunNanos,
            long heardNanos,
            long clientDatagrams,
            long answers,
            boolean confirmed,
            long bytesTo,
            long bytesFrom) {}

    /** Flows follow each other in a message, so further fields need a new kind of message. */
    public void write(DataOutput out) throws IOException {
        out.writeInt(socket);
        InheritedSockets.writeAddress(out, client);
        InheritedSockets.writeAddress(out, local);
        out.writeUTF(target.zone());
        InheritedSockets.writeAddress(out, target.address());
        out.writeUTF(egress);
        out.writeBoolean(perEndpoint);
        out.writeInt(turnLeft);
        out.writeBoolean(betweenTurns);
        out.writeBoolean(answered);
        out.writeUTF(affinity == null ? "" : affinity.name());
        out.writeLong(progress.begunNanos());
        out.writeLong(progress.heardNanos());
        out.writeLong(progress.clientDatagrams());
        out.writeLong(progress.answers());
        out.writeBoolean(progress.confirmed());
        out.writeLong(progress.bytesTo());
        out.writeLong(progress.bytesFrom());
    }

    public static MovedFlow read(DataInput in) throws IOException {
        return new MovedFlow(
                in.readInt(),
                InheritedSockets.readAddress(in),
                InheritedSockets.readAddress(in),
                new FlowTarget(in.readUTF(), InheritedSockets.readAddress(in)),
                in.readUTF(),
                in.readBoolean(),
                in.readInt(),
                in.readBoolean(),
                in.readBoolean(),
                outcomeNamed(in.readUTF()),
                new FlowProgress(
                        in.readLong(),
                        in.readLong(),
                        in.readLong(),
                        in.readLong(),
                        in.readBoolean(),
                        in.readLong(),
                        in.readLong()));
    }

    private static @Nullable AffinityOutcome outcomeNamed(String name) {
        for (AffinityOutcome outcome : AffinityOutcome.values()) {
            if (outcome.name().equals(name)) {
                return outcome;
            }
        }
        return null;
    }
}
