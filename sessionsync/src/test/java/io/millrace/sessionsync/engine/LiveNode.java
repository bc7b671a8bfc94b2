package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;

/** One node of a cluster over real sockets, in this process. */
final class LiveNode implements AutoCloseable {

    private static final AtomicLong INCARNATIONS = new AtomicLong(System.nanoTime());
    private static final int TABLE = 1;

    /** For a node that finds nobody and starts a cluster soon. No stall of the machine makes it suspect a member. */
    static final Detection FOUNDING = new Detection(60_000, 250, 200, 400, 150);

    /** For a node whose first peer is running. It does not start a cluster of its own because that peer is slow. */
    static final Detection JOINING = new Detection(60_000, 250, 200, 400, 5_000);

    final Member member;
    final InetSocketAddress address;
    final Replication replication;
    final Publisher publisher;
    final List<Socket> tuned = new CopyOnWriteArrayList<>();
    final List<ControlRecord> controls = new CopyOnWriteArrayList<>();

    LiveNode(String name, InetSocketAddress address, Collection<InetSocketAddress> peers, SSLContext tls)
            throws EngineException {
        this(name, address, peers, tls, 0);
    }

    LiveNode(
            String name,
            InetSocketAddress address,
            Collection<InetSocketAddress> peers,
            SSLContext tls,
            long wallOffsetMillis)
            throws EngineException {
        this.member = new Member(name, INCARNATIONS.incrementAndGet());
        this.address = address;
        TableShape shape = TableShape.of(TABLE, KeyKind.IPV4, TimeUnit.MINUTES.toMillis(10), 0, 2_000_000);
        Settings settings = new Settings(
                member,
                List.of(shape),
                1 << 16,
                TimeUnit.SECONDS.toNanos(1),
                TimeUnit.SECONDS.toNanos(15),
                member.incarnation());
        boolean founding = peers.isEmpty() || peers.iterator().next().equals(address);
        replication = Replication.start(
                new EngineSettings("test", member, address, founding ? FOUNDING : JOINING, tls, tuned::add),
                settings,
                peers,
                controls::add,
                () -> System.currentTimeMillis() + wallOffsetMillis);
        publisher = replication.thread().replica().newPublisher(1 << 14);
    }

    /** A free address of the loopback interface. */
    static InetSocketAddress free() {
        return free(InetAddress.getLoopbackAddress());
    }

    static InetSocketAddress free(InetAddress on) {
        try (ServerSocket socket = new ServerSocket(0, 1, on)) {
            return new InetSocketAddress(on, socket.getLocalPort());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void assign(long fromKey, int count, long endpoint) {
        for (long key = fromKey; key < fromKey + count; key++) {
            long assigned = key;
            Await.until(() -> publisher.assigned(TABLE, 0, assigned, endpoint), replication.thread()::state);
        }
    }

    long endpoint(long key) {
        return table().newReader().endpoint(0, key, System.nanoTime());
    }

    SessionTable table() {
        return replication.thread().replica().tableOrNull(TABLE);
    }

    boolean sees(int members) {
        return replication.engine().members().size() == members;
    }

    boolean ready() {
        return replication.thread().state().ready();
    }

    String seen() {
        return member.name() + " " + replication.engine() + " "
                + replication.thread().state() + " sessions " + table().size();
    }

    @Override
    public void close() {
        replication.close();
    }
}
