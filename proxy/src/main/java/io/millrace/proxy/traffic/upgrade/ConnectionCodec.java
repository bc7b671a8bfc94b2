package io.millrace.proxy.traffic.upgrade;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.StickySession;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.accesslog.LoggedRequest;
import io.millrace.proxy.traffic.l4.DetachedConnection;
import io.millrace.proxy.traffic.l4.DetachedConnection.Accepted;
import io.millrace.proxy.traffic.l4.DetachedConnection.IdleHttp;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayState;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayTarget;
import io.millrace.proxy.traffic.l4.DetachedConnection.Relayed;
import io.millrace.proxy.traffic.l4.DetachedConnection.TunnelRequest;
import io.millrace.sessionsync.key.KeyKind;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The message that carries a batch of connections: their number, then each with its length, so that a later release can add
 * fields at the end of each. The descriptors come in the order of the sockets. Enum constants travel by name.
 */
@NullMarked
final class ConnectionCodec {

    static final TransferMessage.Kind KIND = new TransferMessage.Kind("connections");

    private static final int ABSENT = -1;

    private ConnectionCodec() {}

    static TransferMessage encode(List<DetachedConnection> batch, long nowNanos) throws IOException {
        List<Integer> descriptors = new ArrayList<>();
        List<byte[]> entries = new ArrayList<>();
        for (DetachedConnection connection : batch) {
            for (DetachedSocket socket : connection.sockets()) {
                descriptors.add(socket.descriptor());
            }
            ByteArrayOutputStream entry = new ByteArrayOutputStream();
            write(new DataOutputStream(entry), connection, nowNanos);
            entries.add(entry.toByteArray());
        }
        return TransferMessage.of(KIND, descriptors, out -> {
            out.writeInt(entries.size());
            for (byte[] entry : entries) {
                writeBytes(out, entry);
            }
        });
    }

    /** Takes the message's descriptors, and closes them if the message is malformed. */
    static List<DetachedConnection> decode(TransferMessage message, long nowNanos) throws IOException {
        List<Integer> descriptors = message.takeDescriptors();
        try {
            Iterator<Integer> unused = descriptors.iterator();
            DataInputStream in = message.body();
            List<DetachedConnection> batch = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                batch.add(read(new DataInputStream(new ByteArrayInputStream(readBytes(in))), unused, nowNanos));
            }
            if (unused.hasNext()) {
                throw new IOException("more file descriptors than sockets");
            }
            return batch;
        } catch (IOException | RuntimeException e) {
            descriptors.forEach(TransferMessage::close);
            throw new IOException("cannot read the connections of the old process: " + e, e);
        }
    }

    private static void write(DataOutputStream out, DetachedConnection connection, long nowNanos) throws IOException {
        writeAccepted(out, connection.accepted());
        out.writeBoolean(connection instanceof Relayed);
        if (connection instanceof Relayed relayed) {
            writeTarget(out, relayed.target());
            writeTunnel(out, relayed.tunnel());
            RelayState state = relayed.state();
            writeSocket(out, state.client());
            writeSocket(out, state.backend());
            out.writeLong(state.idleNanos());
            out.writeLong(state.quietNanos());
            out.writeLong(state.leftNanos());
            state.course().writeTo(out, nowNanos);
            InetSocketAddress backend = relayed.target().address();
            writeText(out, UnixAddress.isUnix(backend) ? UnixAddress.path(backend) : "");
            InetAddress realClient =
                    relayed.tunnel() == null ? null : relayed.tunnel().realClient();
            writeBytes(out, realClient == null ? null : realClient.getAddress());
        } else if (connection instanceof IdleHttp idle) {
            writeSocket(out, idle.socket());
            out.writeBoolean(idle.served());
        }
    }

    private static DetachedConnection read(DataInputStream in, Iterator<Integer> descriptors, long nowNanos)
            throws IOException {
        Accepted accepted = readAccepted(in);
        if (!in.readBoolean()) {
            return new IdleHttp(accepted, readSocket(in, descriptors), in.readBoolean());
        }
        RelayTarget target = readTarget(in);
        TunnelRequest tunnel = readTunnel(in);
        RelayState state = new RelayState(
                readSocket(in, descriptors),
                readSocket(in, descriptors),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                Course.readFrom(in, nowNanos));
        // Releases without Unix sockets end here.
        String socketPath = in.available() > 0 ? readText(in) : "";
        // Releases up to 0.5.0 end here.
        byte[] realClient = in.available() > 0 ? readOptional(in) : null;
        if (tunnel != null && realClient != null) {
            tunnel = new TunnelRequest(tunnel.drainNanos(), tunnel.logged(), InetAddress.getByAddress(realClient));
        }
        Relayed relayed = new Relayed(accepted, target, tunnel, state);
        return socketPath.isEmpty() ? relayed : withBackend(relayed, UnixAddress.of(socketPath));
    }

    private static Relayed withBackend(Relayed relayed, InetSocketAddress address) {
        RelayTarget target = relayed.target();
        RelayState state = relayed.state();
        DetachedSocket backend = state.backend();
        return new Relayed(
                relayed.accepted(),
                new RelayTarget(
                        target.route(),
                        target.pool(),
                        target.zone(),
                        address,
                        target.tier(),
                        target.link(),
                        target.affinity(),
                        target.session()),
                relayed.tunnel(),
                new RelayState(
                        state.client(),
                        new DetachedSocket(backend.descriptor(), address, backend.unsent(), backend.unread()),
                        state.idleNanos(),
                        state.quietNanos(),
                        state.leftNanos(),
                        state.course()));
    }

    private static void writeAccepted(DataOutputStream out, Accepted accepted) throws IOException {
        writeText(out, accepted.listener());
        writeAddress(out, accepted.client().source());
        writeAddress(out, accepted.client().destination());
        ProxyTlvs tlvs = accepted.client().tlvs();
        writeBytes(out, tlvs.alpn());
        writeBytes(out, tlvs.authority());
        writeBytes(out, tlvs.uniqueId());
        writeBytes(out, tlvs.ssl());
        out.writeLong(accepted.ageNanos());
        out.writeInt(accepted.bufferBytes());
    }

    private static Accepted readAccepted(DataInputStream in) throws IOException {
        String listener = readText(in);
        ProxyHeader client = new ProxyHeader(
                readAddress(in),
                readAddress(in),
                new ProxyTlvs(readOptional(in), readOptional(in), readOptional(in), readOptional(in)));
        return new Accepted(listener, client, in.readLong(), in.readInt());
    }

    private static void writeTarget(DataOutputStream out, RelayTarget target) throws IOException {
        writeText(out, target.route());
        writeText(out, target.pool());
        writeText(out, target.zone());
        writeAddress(out, target.address());
        out.writeInt(target.tier());
        writeText(out, Objects.requireNonNullElse(target.link(), ""));
        writeText(out, target.affinity() == null ? "" : target.affinity().name());
        StickySession session = target.session();
        out.writeBoolean(session != null);
        if (session != null) {
            writeText(out, session.on().name());
            writeText(out, session.kind().name());
            out.writeLong(session.key());
            out.writeLong(session.endpoint());
        }
    }

    private static RelayTarget readTarget(DataInputStream in) throws IOException {
        String route = readText(in);
        String pool = readText(in);
        String zone = readText(in);
        InetSocketAddress address = readAddress(in);
        int tier = in.readInt();
        String link = readText(in);
        AffinityOutcome affinity = readConstant(in, AffinityOutcome.values());
        StickySession session = in.readBoolean() ? readSession(in) : null;
        return new RelayTarget(route, pool, zone, address, tier, link.isEmpty() ? null : link, affinity, session);
    }

    private static @Nullable StickySession readSession(DataInputStream in) throws IOException {
        On on = readConstant(in, On.values());
        KeyKind kind = readConstant(in, KeyKind.values());
        long key = in.readLong();
        long endpoint = in.readLong();
        return on == null || kind == null ? null : new StickySession(on, kind, key, endpoint);
    }

    private static void writeTunnel(DataOutputStream out, @Nullable TunnelRequest tunnel) throws IOException {
        out.writeBoolean(tunnel != null);
        if (tunnel != null) {
            out.writeLong(tunnel.drainNanos());
            out.writeInt(tunnel.logged().size());
            for (Map.Entry<String, String> text : tunnel.logged().entrySet()) {
                writeText(out, text.getKey());
                writeText(out, text.getValue());
            }
        }
    }

    private static @Nullable TunnelRequest readTunnel(DataInputStream in) throws IOException {
        if (!in.readBoolean()) {
            return null;
        }
        long drainNanos = in.readLong();
        Map<String, String> logged = new LinkedHashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            logged.put(readText(in), readText(in));
        }
        return new TunnelRequest(drainNanos, logged, LoggedRequest.realClient(logged));
    }

    private static void writeSocket(DataOutputStream out, DetachedSocket socket) throws IOException {
        writeAddress(out, socket.remote());
        writeBytes(out, socket.unsent());
        writeBytes(out, socket.unread());
    }

    private static DetachedSocket readSocket(DataInputStream in, Iterator<Integer> descriptors) throws IOException {
        return new DetachedSocket(descriptors.next(), readAddress(in), readBytes(in), readBytes(in));
    }

    private static void writeAddress(DataOutputStream out, InetSocketAddress address) throws IOException {
        writeBytes(out, address.getAddress().getAddress());
        out.writeShort(address.getPort());
    }

    private static InetSocketAddress readAddress(DataInputStream in) throws IOException {
        return new InetSocketAddress(InetAddress.getByAddress(readBytes(in)), in.readUnsignedShort());
    }

    /** Null for a name that only another release knows. */
    private static <E extends Enum<E>> @Nullable E readConstant(DataInputStream in, E[] constants) throws IOException {
        String name = readText(in);
        for (E constant : constants) {
            if (constant.name().equals(name)) {
                return constant;
            }
        }
        return null;
    }

    private static void writeText(DataOutputStream out, String text) throws IOException {
        writeBytes(out, text.getBytes(StandardCharsets.UTF_8));
    }

    private static String readText(DataInputStream in) throws IOException {
        return new String(readBytes(in), StandardCharsets.UTF_8);
    }

    private static void writeBytes(DataOutputStream out, byte @Nullable [] bytes) throws IOException {
        out.writeInt(bytes == null ? ABSENT : bytes.length);
        if (bytes != null) {
            out.write(bytes);
        }
    }

    private static byte @Nullable [] readOptional(DataInputStream in) throws IOException {
        int length = in.readInt();
        return length == ABSENT ? null : readBytes(in, length);
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        return readBytes(in, in.readInt());
    }

    private static byte[] readBytes(DataInputStream in, int length) throws IOException {
        if (length < 0 || length > in.available()) {
            throw new IOException("a length of " + length + " (expected: 0 to " + in.available() + ")");
        }
        return in.readNBytes(length);
    }
}
