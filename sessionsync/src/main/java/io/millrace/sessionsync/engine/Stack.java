package io.millrace.sessionsync.engine;

import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.Protocol;

/**
 * The protocols of the cluster library as they are used here, made anew for each channel and from no file.
 *
 * <p>Only the transport and discovery: {@link Links} carry the frames, and gossip decides who is a member.
 * <br>Why: one thread for each destination in the bundler, since one for all would wait for the slowest. No diagnostics,
 * which listen on multicast.
 */
final class Stack {

    static {
        KnownTypes.allowNoOthers();
    }

    private static final int SOCKET_BUFFER_BYTES = 1 << 20;

    /** The largest message on the wire; a longer one ends the connection. */
    static final int LONGEST_BYTES = 1 << 20;

    private static final int MOST_THREADS = 64;

    private final EngineSettings settings;
    private final SeedDiscovery discovery = new SeedDiscovery();
    private final MemberTcp tcp;

    Stack(EngineSettings settings, PeerSockets sockets, EngineCounters counters) {
        this.settings = settings;
        this.tcp = new MemberTcp(counters.messagesRefused);
        tcp.setSocketFactory(sockets);
    }

    Protocol[] protocols(Collection<InetSocketAddress> seeds) {
        seek(seeds);
        return new Protocol[] {transport(), discovery};
    }

    private TCP transport() {
        Detection detection = settings.detection();
        tcp.setBindAddress(settings.bind().getAddress());
        tcp.setBindPort(settings.bind().getPort());
        tcp.setPortRange(0);
        tcp.setSockConnTimeout(detection.connectMillis());
        tcp.setRecvBufSize(SOCKET_BUFFER_BYTES).setSendBufSize(SOCKET_BUFFER_BYTES);
        tcp.setMaxLength(LONGEST_BYTES);
        tcp.logAcceptError(false);
        tcp.tcpNodelay(true).logDetails(false).enableSuspectEvents(true);
        tcp.setBundler(new PruningBundler());
        tcp.getThreadPool().setMaxThreads(MOST_THREADS);
        return tcp;
    }

    SeedDiscovery discovery() {
        return discovery;
    }

    MemberTcp tcp() {
        return tcp;
    }

    /** What can be set only when the channel has been made of the protocols. */
    void closeDiagnostics() {
        tcp.getDiagnosticsHandler().setEnabled(false);
    }

    /** Where other members are looked for from now on; this one is always among them. */
    void seek(Collection<InetSocketAddress> seeds) {
        Set<InetSocketAddress> all = new LinkedHashSet<>(seeds);
        all.add(settings.bind());
        discovery.setInitialHosts(all);
    }
}
