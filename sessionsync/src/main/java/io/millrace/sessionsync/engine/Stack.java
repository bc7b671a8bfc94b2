package io.millrace.sessionsync.engine;

import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;

/**
 * The protocols of the cluster library as they are used here, made anew for each channel and from no file.
 *
 * <p>Limits: to a member that does not read, {@value #CREDIT_BYTES} bytes are under way, which fit into the buffers of its
 * connection: so nothing of the channel ever waits in a socket, where signs of life would wait as well. {@link Links} bypass this.
 * <br>Why: no FD_SOCK2, whose sockets are plain and wherever it likes: that a process died is told by the end of its connection
 * (suspect events). One thread for each destination in the bundler, since one for all would wait for the slowest. No diagnostics,
 * which listen on multicast.
 */
final class Stack {

    static {
        KnownTypes.allowNoOthers();
    }

    private static final int CREDIT_BYTES = 256 << 10;

    /*
     * A fragment must be smaller than the credit at which the receiver renews it, or both wait for 5 s. Legacy members send
     * fragments of 60,000 bytes and renew at 52,428, and both values here work with those too.
     */
    private static final int RENEW_CREDIT_BYTES = 64 << 10;
    private static final int FRAGMENT_BYTES = 48_000;

    private static final int SOCKET_BUFFER_BYTES = 1 << 20;

    /** The largest message on the wire, larger than any fragment or batch of them; a longer one ends the connection. */
    static final int LONGEST_BYTES = 1 << 20;

    private static final int MOST_THREADS = 64;

    /** For an answer of members that are there: a machine may be busy, above all that of a node that has just started. */
    private static final int PATIENCE_MILLIS = 5_000;

    private static final int TIMES_ASKED = 10;

    /** JGroups keeps asking a coordinator that has left. After these attempts the node starts alone, and merges later. */
    private static final int JOIN_ATTEMPTS = 3;

    private final EngineSettings settings;
    private final SeedDiscovery discovery = new SeedDiscovery();
    private final GMS membership = new GMS();
    private final MemberTcp tcp;

    Stack(EngineSettings settings, PeerSockets sockets, EngineCounters counters) {
        this.settings = settings;
        this.tcp = new MemberTcp(counters.messagesRefused);
        tcp.setSocketFactory(sockets);
    }

    Protocol[] protocols(Collection<InetSocketAddress> seeds) {
        Detection detection = settings.detection();
        seek(seeds);
        discovery.setPortRange(0);
        discovery.asyncDiscoveryUseSeparateThread(true);
        return new Protocol[] {
            transport(),
            discovery,
            new MERGE3()
                    .setMinInterval(Math.max(50, detection.mergeMillis() / 3))
                    .setMaxInterval(detection.mergeMillis()),
            new Heartbeats().setTimeout(detection.timeoutMillis()).setInterval(detection.heartbeatMillis()),
            new VERIFY_SUSPECT2().setTimeout(detection.verifyMillis()),
            new Window.Multicast().useMcastXmit(false).logDiscardMessages(false),
            new Window.Unicast(),
            new STABLE(),
            membership
                    .setMaxJoinAttempts(JOIN_ATTEMPTS)
                    .setLeaveTimeout(500)
                    .setViewAckCollectionTimeout(detection.connectMillis())
                    .printLocalAddress(false)
                    .printPhysicalAddress(false)
                    .logViewWarnings(false),
            new UFC().setMaxCredits(CREDIT_BYTES).setMinCredits(RENEW_CREDIT_BYTES),
            new FRAG2().setFragSize(FRAGMENT_BYTES)
        };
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

    /** Whether somebody is there, for whose answer this node waits rather than begin a cluster of its own. */
    void expectOthers(boolean expected) {
        membership.setJoinTimeout(
                expected ? PATIENCE_MILLIS : 2L * settings.detection().connectMillis());
        discovery.numDiscoveryRuns(expected ? TIMES_ASKED : 1);
    }

    MemberTcp tcp() {
        return tcp;
    }

    /** Looks for a member at this address too from now on, also after a partition. */
    void remember(IpAddress address) {
        discovery.remember(address);
    }

    /** Ends a join that is under way. With the coordinator out of reach it would block the channel's close for most of a minute. */
    void abandonJoin() {
        membership.setMaxJoinAttempts(1);
        discovery.abandon();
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
