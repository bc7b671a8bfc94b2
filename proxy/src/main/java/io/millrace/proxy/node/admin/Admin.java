package io.millrace.proxy.node.admin;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.admin.Access;
import io.millrace.proxy.control.admin.AdminServer;
import io.millrace.proxy.control.admin.AdminServer.Crew;
import io.millrace.proxy.control.admin.Denials;
import io.millrace.proxy.control.admin.EventClients;
import io.millrace.proxy.control.admin.Tokens;
import io.millrace.proxy.control.admin.Turns;
import io.millrace.proxy.control.admin.Unsent;
import io.millrace.proxy.control.admin.Waits;
import io.millrace.proxy.control.admin.Work;
import io.millrace.proxy.net.loop.IdleWorkers;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.SideLoop;
import io.millrace.proxy.net.socket.FreeBind;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.node.reload.Reloads;
import io.millrace.proxy.node.reload.RollbackUpgrade;
import io.millrace.proxy.traffic.log.ProcessLog;
import io.netty.channel.socket.ServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin listener of a node, as far as its configuration has one.
 *
 * <p>Its address is taken before the node begins, so that nobody is served by a node that cannot be steered; all else is loaded
 * after that, since clients must not wait for it.
 *
 * <p>Threading: any thread but a worker; one at a time.
 */
public final class Admin implements AutoCloseable, UpgradePart {

    /**
     * What the names of its threads begin with, for who wants to lower their priority. The one that reloads is not among them: it starts threads that
     * traffic depends on, which inherit its priority.
     */
    public static final String THREAD_PREFIX = "millrace-admin";

    private static final Logger LOG = LoggerFactory.getLogger(Admin.class);
    private final Inheritance inheritance;
    private final ScheduledExecutorService guardThread = OnDemandThread.named("millrace-guard");

    private Door door;
    private SideLoop loop;
    private volatile AdminServer server;
    private Node node;
    private Crew crew;
    private Service service;
    private Reloads reloads;

    /**
     * The bound socket and who may pass.
     *
     * @param tokens null for none
     * @param socket null while a predecessor's socket covers the address
     */
    private record Door(AdminConfig config, Tokens tokens, ServerSocketChannel socket) {}

    private Admin(Door door, Inheritance inheritance) {
        this.inheritance = inheritance;
        this.door = door;
    }

    /**
     * Takes the address that a configuration names, if any.
     * The successor in an upgrade accepts nothing before {@link Inheritance#serve}.
     *
     * <p>Errors: {@link NodeStartException} with the problems of the files it names, or since the address cannot be bound.
     */
    public static Admin open(Config config, Inheritance inheritance) throws NodeStartException {
        try {
            return new Admin(doorOrNull(config, null, inheritance.sockets()), inheritance);
        } catch (ConfigChangeException refused) {
            throw new NodeStartException(refused);
        }
    }

    /** What is wrong with the file of tokens is added to {@code loading}. */
    public static void check(Config config, Loading loading) {
        if (config.admin() != null) {
            Tokens.loadOrNull(config.admin(), loading);
        }
    }

    private static Door doorOrNull(Config config, Door before, InheritedSockets inherited)
            throws ConfigChangeException {
        AdminConfig admin = config.admin();
        if (admin == null) {
            return null;
        }
        Loading loading = new Loading();
        Tokens tokens = Tokens.loadOrNull(admin, loading);
        if (!loading.problems().isEmpty()) {
            throw new ConfigChangeException(loading.problems());
        }
        loading.warnings().forEach(LOG::warn);
        boolean stays = before != null
                && before.socket() != null
                && before.config().bind().equals(admin.bind());
        return new Door(admin, tokens, stays ? before.socket() : socketOrNull(admin.bind(), before, inherited));
    }

    private static ServerSocketChannel socketOrNull(InetSocketAddress address, Door before, InheritedSockets inherited)
            throws ConfigChangeException {
        try {
            if (inherited.bound(key(address)) != null) {
                return AdminSockets.adopt(inherited.take(key(address)).get(0).get(0));
            }
            if (inherited.covers(false, address)) {
                FreeBind.checkLocal(address.getAddress(), false);
                return null;
            }
            boolean ours = before != null
                    && before.socket() != null
                    && overlap(address, before.socket().localAddress());
            if (!ours && !inherited.overlaps(false, address)) {
                Sockets.requireUnused(address);
            }
            return AdminSockets.bind(address);
        } catch (IOException taken) {
            throw new ConfigChangeException(cannotBind(address, taken));
        }
    }

    private static String key(InetSocketAddress configured) {
        return InheritedSockets.key("admin", configured);
    }

    private static String cannotBind(InetSocketAddress address, IOException cause) {
        return "admin: cannot bind " + IpLiteral.textWithPort(address) + ": " + cause.getMessage();
    }

    private static boolean overlap(InetSocketAddress one, InetSocketAddress other) {
        return one.getPort() == other.getPort()
                && (one.getAddress().isAnyLocalAddress() || other.getAddress().isAnyLocalAddress());
    }

    /**
     * Begins to answer for a node, unless it does so already.
     *
     * @param running what was read from {@code file} and the node was started with
     * @return what reads the file again
     */
    public synchronized Reloads begin(Node steered, Path file, ConfigReader.Valid running) {
        if (reloads == null) {
            reloads = Reloads.of(steered, file, running, next -> reload(next, steered::reload), guardThread);
            RollbackUpgrade.inherit(reloads, inheritance);
            begin(steered);
        }
        return reloads;
    }

    private void begin(Node steered) {
        node = steered;
        node.tls().watch().afterReread(this::onCertificatesReread);
        service = new Service(node, new ReloadRoutes(node, reloads, guardThread));
        loop = new SideLoop(THREAD_PREFIX, AdminSockets.TRANSPORT);
        Turns turns = new Turns(loop.loop());
        Unsent unsent = new Unsent();
        BooleanSupplier idle = new IdleWorkers(node.context().workers())::isIdle;
        Denials denials = new Denials(node.health()::record);
        Registration metrics = new Registration(node.meters());
        metrics.counter("millrace.admin.denied", "Admin requests that got 401 or 403", Tags.empty(), denials.count());
        Waits waits = node.context().waits();
        metrics.gauge("millrace.admin.waits", "Admin calls that are waiting", Tags.empty(), waits, Waits::waiting);
        metrics.counter(
                "millrace.admin.waits.failed",
                "Waits that timed out, lost their client or could not succeed",
                Tags.empty(),
                waits.failed());
        crew = new Crew(
                loop.loop(),
                turns,
                new Work(THREAD_PREFIX + "-work", loop.loop(), NanoClock::now, idle),
                new Work(THREAD_PREFIX + "-waiting", loop.loop(), NanoClock::now, idle),
                new Work(THREAD_PREFIX + "-scrape", loop.loop(), NanoClock::now, idle),
                new Work("millrace-reload", loop.loop(), NanoClock::now, idle),
                new Work(THREAD_PREFIX + "-users", loop.loop(), NanoClock::now, idle),
                new EventClients(loop.loop(), turns, node.health().journal(), unsent),
                unsent,
                denials);
        if (door != null) {
            server = new AdminServer(crew, service.routes(), access());
            inheritance.onceServing(this::listen);
        }
    }

    private synchronized void listen() {
        if (server == null) {
            return;
        }
        InetSocketAddress address = door.config().bind();
        try {
            if (door.socket() == null) {
                door = new Door(door.config(), door.tokens(), AdminSockets.bind(address));
            }
        } catch (IOException taken) {
            LOG.error("{}", cannotBind(address, taken));
            return;
        }
        server.access(access());
        server.listen(door.socket());
        LOG.info("admin on {}", IpLiteral.textWithPort(address()));
    }

    /** Takes no lock: a reload holds this one while it waits for the certificate watch. */
    private void onCertificatesReread() {
        AdminServer current = server;
        if (current != null) {
            current.recheckConnections();
        }
    }

    private Access access() {
        return new Access(door.config(), door.tokens(), node.adminTlsOrNull());
    }

    /** Where it listens; null where there is none. */
    public synchronized InetSocketAddress address() {
        return door == null || door.socket() == null || !door.socket().isOpen()
                ? null
                : door.socket().localAddress();
    }

    /** Puts a configuration in force together with all the rest of it: both or neither. */
    private synchronized void reload(Config next, Reloads.Swap rest) throws Exception {
        Door before = door;
        Door after = doorOrNull(next, before, inheritance.sockets());
        boolean stays = before != null && after != null && before.socket() == after.socket();
        try {
            rest.to(next);
        } catch (Exception refused) {
            if (after != null && !stays) {
                AdminSockets.closeUnused(after.socket());
            }
            throw refused;
        }
        ProcessLog.configure(next.log());
        door = after;
        if (stays) {
            server.access(access());
        } else {
            stopServing();
            if (after != null) {
                server = new AdminServer(crew, service.routes(), access());
                listen();
            }
        }
    }

    @Override
    public synchronized void offer(TransferSink successor) throws IOException {
        RollbackUpgrade.offer(reloads, successor);
        if (server != null && door.socket() != null) {
            server.beginUpgrade();
            List<Integer> descriptor = List.of(AdminSockets.fileDescriptor(door.socket()));
            successor.send(InheritedSockets.offer(
                    key(door.config().bind()), false, door.socket().localAddress(), descriptor));
        }
    }

    /** Has nothing to report, but this is the last moment before clients wait for the successor. */
    @Override
    public synchronized void reply(TransferSink predecessor) {
        if (server != null) {
            AdminServer.warmUp(service.reporter().ready());
        }
    }

    @Override
    public synchronized void pause(TransferSink successor) throws IOException {
        if (server != null && door.socket() != null) {
            service.reporter().freezeReadiness(true);
            server.pause();
        }
    }

    @Override
    public synchronized void resume() {
        if (server != null) {
            service.reporter().freezeReadiness(false);
            server.resume();
        }
    }

    @Override
    public synchronized void release(TransferSink successor) {
        if (server != null) {
            server.release();
        }
    }

    private void stopServing() {
        if (server != null) {
            server.close();
            server = null;
        }
    }

    @Override
    public synchronized void close() {
        guardThread.shutdown();
        stopServing();
        if (door != null) {
            AdminSockets.closeUnused(door.socket());
        }
        if (loop != null) {
            loop.close();
            crew.work().close();
            crew.waiting().close();
            crew.scraping().close();
            crew.reloading().close();
            crew.users().close();
        }
    }
}
