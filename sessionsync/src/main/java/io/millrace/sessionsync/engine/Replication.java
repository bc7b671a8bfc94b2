package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Collection;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLContext;

/**
 * A node's sessions in a cluster that runs: the engine, and the thread of the replica.
 *
 * <p>Threading: any thread. Another one joins and looks up names.
 * <br>Ownership: {@link #close} tells what was not told yet, and leaves.
 */
public final class Replication implements AutoCloseable {

    private final EngineCounters counters = new EngineCounters();
    private final Mailbox mailbox = new Mailbox(counters);
    private final EngineSettings settings;
    private final JGroupsCluster cluster;
    private final ReplicaThread thread;
    private final Companion companion;

    private Replication(
            EngineSettings settings,
            Settings replication,
            Collection<InetSocketAddress> peers,
            Consumer<ControlRecord> onControl,
            LongSupplier wallMillis)
            throws EngineException {
        this.settings = settings;
        this.cluster = new JGroupsCluster(settings, Set.of(), mailbox, counters);
        Replica replica = new Replica(replication, cluster, onControl, new YieldingPace());
        this.thread = new ReplicaThread(replica, mailbox, counters, wallMillis);
        this.companion = new Companion(
                cluster,
                new Seeds(peers, InetAddress::getAllByName),
                settings.detection().connectMillis());
    }

    /**
     * Starts, and joins the cluster beside that.
     *
     * @param peers where other members are looked for; unresolved ones are looked up now and then
     * @param onControl told of each control record that is new, by the thread of replication
     * <br>Errors: {@link EngineException} when the address cannot be bound. That nobody answers is none: a node alone is a cluster.
     */
    public static Replication start(
            EngineSettings settings,
            Settings replication,
            Collection<InetSocketAddress> peers,
            Consumer<ControlRecord> onControl)
            throws EngineException {
        return start(settings, replication, peers, onControl, System::currentTimeMillis);
    }

    /** The same with a wall clock that may be wrong. */
    public static Replication start(
            EngineSettings settings,
            Settings replication,
            Collection<InetSocketAddress> peers,
            Consumer<ControlRecord> onControl,
            LongSupplier wallMillis)
            throws EngineException {
        tryToBind(settings.bind());
        Replication started = new Replication(settings, replication, peers, onControl, wallMillis);
        started.thread.start();
        started.companion.start();
        return started;
    }

    /** So that an address of another process or machine is told at the start, not by a thread later. */
    private static void tryToBind(InetSocketAddress address) throws EngineException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(address);
        } catch (IOException e) {
            throw new EngineException("cluster: cannot bind " + address + ": " + e.getMessage(), e);
        }
    }

    /** The thread that holds the tables. Ownership: it ends with {@link #close}. */
    public ReplicaThread thread() {
        return thread;
    }

    /** How the engine stands. */
    public EngineState engine() {
        return new EngineState(
                !cluster.members().isEmpty(),
                cluster.members(),
                counters.views.sum(),
                counters.framesSent.sum(),
                counters.bytesSent.sum(),
                counters.framesReceived.sum(),
                counters.bytesReceived.sum(),
                counters.framesRefused.sum(),
                counters.framesDropped.sum(),
                counters.queuedBytes.get(),
                counters.messagesRefused.sum(),
                counters.strangersRefused.sum(),
                counters.failures.sum());
    }

    /** Other places where members are looked for, from now on. */
    public void seek(Collection<InetSocketAddress> peers) {
        companion.seek(peers);
    }

    /** Other certificates for connections to come. Those that are there stay until they end. */
    public void renew(SSLContext tls) {
        if (settings.tlsOrNull() == null) {
            throw new IllegalStateException("the cluster was started without TLS");
        }
        cluster.renew(tls);
    }

    @Override
    public void close() {
        thread.close();
        companion.close();
        cluster.close();
    }
}
