package io.millrace.proxy.node.admin;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.IpLiteral;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.admin.Access;
import io.millrace.proxy.control.admin.AdminServer;
import io.millrace.proxy.control.admin.AdminServer.Crew;
import io.millrace.proxy.control.admin.EventClients;
import io.millrace.proxy.control.admin.Tokens;
import io.millrace.proxy.control.admin.Turns;
import io.millrace.proxy.control.admin.Unsent;
import io.millrace.proxy.control.admin.Work;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.SideLoop;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.tls.Loading;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.node.Reloads;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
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
public final class Admin implements AutoCloseable {

    /**
     * What the names of its threads begin with, for who wants to lower their priority. The one that reloads is not among them: it starts threads that
     * traffic depends on, which inherit its priority.
     */
    public static final String THREAD_PREFIX = "millrace-admin";

    private static final Logger LOG = LoggerFactory.getLogger(Admin.class);
    private static final int BACKLOG = 128;

    private Door door;
    private SideLoop loop;
    private AdminServer server;
    private Node node;
    private Crew crew;
    private Service service;
    private Reloads reloads;

    /**
     * The bound socket and who may pass.
     *
     * @param tokens null for none
     */
    private record Door(AdminConfig config, Tokens tokens, ServerSocketChannel socket) {}

    private Admin(Door door) {
        this.door = door;
    }

    /**
     * Takes the address that a configuration names, if any.
     *
     * <p>Errors: {@link NodeStartException} with the problems of the files it names, or since the address cannot be bound.
     */
    public static Admin open(Config config) throws NodeStartException {
        try {
            return new Admin(doorOrNull(config, null));
        } catch (ConfigChangeException refused) {
            throw new NodeStartException(refused);
        }
    }

    /** What is wrong with the file of tokens is added to {@code loading}. */
    public static void check(Config config, Loading loading) {
        if (config.admin() != null) {
            tokensOrNull(config.admin(), loading);
        }
    }

    private static Tokens tokensOrNull(AdminConfig admin, Loading loading) {
        return admin.tokenFile() == null ? null : Tokens.loadOrNull(admin.tokenFile(), loading);
    }

    private static Door doorOrNull(Config config, Door before) throws ConfigChangeException {
        AdminConfig admin = config.admin();
        if (admin == null) {
            return null;
        }
        Loading loading = new Loading();
        Tokens tokens = tokensOrNull(admin, loading);
        if (!loading.problems().isEmpty()) {
            throw new ConfigChangeException(loading.problems());
        }
        loading.warnings().forEach(LOG::warn);
        boolean stays = before != null && before.config().bind().equals(admin.bind());
        return new Door(admin, tokens, stays ? before.socket() : bind(admin.bind(), before));
    }

    /** Beside the socket in force, which may overlap with it, as 0.0.0.0 does with 127.0.0.1: until all is well, both are there. */
    private static ServerSocketChannel bind(InetSocketAddress address, Door beforeOrNull) throws ConfigChangeException {
        ServerSocketChannel socket = null;
        try {
            if (beforeOrNull == null || !overlap(address, addressOf(beforeOrNull))) {
                Sockets.requireUnused(address);
            }
            socket = ServerSocketChannel.open();
            socket.configureBlocking(false);
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            return socket.bind(address, BACKLOG);
        } catch (IOException taken) {
            closeQuietly(socket);
            throw new ConfigChangeException(
                    "admin: cannot bind " + IpLiteral.textWithPort(address) + ": " + taken.getMessage());
        }
    }

    private static boolean overlap(InetSocketAddress one, InetSocketAddress other) {
        return one.getPort() == other.getPort()
                && (one.getAddress().isAnyLocalAddress() || other.getAddress().isAnyLocalAddress());
    }

    private static InetSocketAddress addressOf(Door door) throws IOException {
        return (InetSocketAddress) door.socket().getLocalAddress();
    }

    private static void closeQuietly(ServerSocketChannel socketOrNull) {
        try {
            if (socketOrNull != null) {
                socketOrNull.close();
            }
        } catch (IOException ignored) {
            // It was never used, and its descriptor is gone either way.
        }
    }

    /**
     * Begins to answer for a node, unless it does so already.
     *
     * @param running what was read from {@code file} and the node was started with
     * @return what reads the file again
     */
    public synchronized Reloads begin(Node steered, Path file, ConfigReader.Valid running) {
        if (reloads == null) {
            reloads = new Reloads(
                    file,
                    running,
                    next -> reload(next, steered::reload),
                    steered::rereadCertificates,
                    steered.meters());
            begin(steered);
        }
        return reloads;
    }

    private void begin(Node steered) {
        node = steered;
        service = new Service(node, reloads);
        loop = new SideLoop(THREAD_PREFIX, Transport.NIO);
        Turns turns = new Turns(loop.loop());
        Unsent unsent = new Unsent();
        crew = new Crew(
                loop.loop(),
                turns,
                new Work(THREAD_PREFIX + "-work", loop.loop(), NanoClock::now),
                new Work(THREAD_PREFIX + "-waiting", loop.loop(), NanoClock::now),
                new Work("millrace-reload", loop.loop(), NanoClock::now),
                new EventClients(loop.loop(), turns, node.health().journal(), unsent),
                unsent);
        if (door != null) {
            serve();
        }
    }

    private void serve() {
        server = new AdminServer(crew, service.routes(), access());
        server.listen(door.socket());
        LOG.info("admin on {}", IpLiteral.textWithPort(address()));
    }

    private Access access() {
        return new Access(door.config(), door.tokens(), node.adminTlsOrNull());
    }

    /** Where it listens; null where there is none. */
    public synchronized InetSocketAddress address() {
        try {
            return door == null ? null : addressOf(door);
        } catch (IOException closed) {
            return null;
        }
    }

    /** Puts a configuration in force together with all the rest of it: both or neither. */
    private synchronized void reload(Config next, Reloads.Swap rest) throws Exception {
        Door before = door;
        Door after = doorOrNull(next, before);
        boolean stays = before != null && after != null && before.socket() == after.socket();
        try {
            rest.to(next);
        } catch (Exception refused) {
            if (after != null && !stays) {
                closeQuietly(after.socket());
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
                serve();
            }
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
        stopServing();
        if (door != null) {
            closeQuietly(door.socket());
        }
        if (loop != null) {
            loop.close();
            crew.work().close();
            crew.waiting().close();
            crew.reloading().close();
        }
    }
}
