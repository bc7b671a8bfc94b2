package io.millrace.proxy.node;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.outlier.Decision;
import io.millrace.healthcheck.outlier.OngoingEjection;
import io.millrace.healthcheck.pool.PoolMemory;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.name.HostNames;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Passes on the verdicts, ejections and failbacks of the pools, and the addresses of host names. */
@NullMarked
final class HealthUpgrade implements UpgradePart {

    private static final TransferMessage.Kind POOL = new TransferMessage.Kind("pool health");
    private static final TransferMessage.Kind HOST_NAME = new TransferMessage.Kind("host name");

    private final NodeHealth health;
    private final HostNames hostNames;

    HealthUpgrade(NodeHealth health, HostNames hostNames) {
        this.health = health;
        this.hostNames = hostNames;
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        for (Map.Entry<String, PoolMemory> pool : health.monitor().memories().entrySet()) {
            successor.send(TransferMessage.of(POOL, out -> {
                out.writeUTF(pool.getKey());
                write(pool.getValue(), out);
            }));
        }
        for (Map.Entry<String, List<InetAddress>> name :
                hostNames.recentAddresses().entrySet()) {
            successor.send(TransferMessage.of(HOST_NAME, out -> {
                out.writeUTF(name.getKey());
                out.writeInt(name.getValue().size());
                for (InetAddress address : name.getValue()) {
                    out.writeByte(address.getAddress().length);
                    out.write(address.getAddress());
                }
            }));
        }
    }

    /** The successor raises the alarms from here on. */
    @Override
    public void release(TransferSink successor) {
        health.stopAlarms();
    }

    /** Call it before the node has pools. */
    void inherit(Inheritance inheritance) throws IOException {
        Map<String, PoolMemory> pools = new HashMap<>();
        for (TransferMessage message : inheritance.take(POOL)) {
            DataInputStream in = message.body();
            pools.put(in.readUTF(), read(in));
        }
        Map<String, List<InetAddress>> names = new HashMap<>();
        for (TransferMessage message : inheritance.take(HOST_NAME)) {
            DataInput in = message.body();
            List<InetAddress> addresses = new ArrayList<>();
            names.put(in.readUTF(), addresses);
            for (int left = in.readInt(); left > 0; left--) {
                byte[] address = new byte[in.readUnsignedByte()];
                in.readFully(address);
                addresses.add(InetAddress.getByAddress(address));
            }
        }
        // A successor that fails must not have called anybody.
        health.holdAlarms();
        inheritance.onceServing(health::raiseHeldAlarms);
        health.monitor().inherit(pools);
        hostNames.inherit(names);
    }

    static void write(PoolMemory memory, DataOutput out) throws IOException {
        out.writeLong(memory.atNanos());
        out.writeInt(memory.members().size());
        for (Map.Entry<String, PoolMemory.KnownMember> member : memory.members().entrySet()) {
            out.writeUTF(member.getKey());
            out.writeUTF(member.getValue().health().name());
            out.writeInt(member.getValue().tier());
        }
        out.writeInt(memory.ejections().size());
        for (OngoingEjection ejection : memory.ejections()) {
            out.writeUTF(ejection.member());
            out.writeUTF(ejection.zone());
            out.writeUTF(ejection.cause().name());
            out.writeUTF(ejection.reason());
            out.writeInt(ejection.path());
            out.writeInt(ejection.times());
            out.writeLong(ejection.beganNanos());
            out.writeLong(ejection.lastingNanos());
        }
        out.writeInt(memory.failbacks().size());
        for (FailbackProgress failback : memory.failbacks()) {
            out.writeInt(failback.tier());
            out.writeInt(failback.parts());
            out.writeUTF(failback.phase().name());
            out.writeLong(failback.remainingNanos());
        }
        List<String> foreign = memory.members().entrySet().stream()
                .filter(member -> member.getValue().wrongIdentity())
                .map(Map.Entry::getKey)
                .toList();
        out.writeInt(foreign.size());
        for (String member : foreign) {
            out.writeUTF(member);
        }
        out.writeInt(memory.agents().size());
        for (Map.Entry<String, String> agent : memory.agents().entrySet()) {
            out.writeUTF(agent.getKey());
            out.writeUTF(agent.getValue());
        }
    }

    static PoolMemory read(DataInputStream in) throws IOException {
        long atNanos = in.readLong();
        Map<String, PoolMemory.KnownMember> members = new HashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            members.put(in.readUTF(), new PoolMemory.KnownMember(Health.valueOf(in.readUTF()), in.readInt()));
        }
        List<OngoingEjection> ejections = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            ejections.add(new OngoingEjection(
                    in.readUTF(),
                    in.readUTF(),
                    Decision.Cause.valueOf(in.readUTF()),
                    in.readUTF(),
                    in.readInt(),
                    in.readInt(),
                    in.readLong(),
                    in.readLong()));
        }
        List<FailbackProgress> failbacks = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            failbacks.add(new FailbackProgress(
                    in.readInt(), in.readInt(), FailbackProgress.Phase.valueOf(in.readUTF()), in.readLong()));
        }
        // Releases before 0.6.0 end here.
        for (int left = in.available() > 0 ? in.readInt() : 0; left > 0; left--) {
            members.computeIfPresent(
                    in.readUTF(), (name, known) -> new PoolMemory.KnownMember(known.health(), known.tier(), true));
        }
        Map<String, String> agents = new HashMap<>();
        for (int left = in.available() > 0 ? in.readInt() : 0; left > 0; left--) {
            agents.put(in.readUTF(), in.readUTF());
        }
        return new PoolMemory(atNanos, members, ejections, failbacks, agents);
    }
}
