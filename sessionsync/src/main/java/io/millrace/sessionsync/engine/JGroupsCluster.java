package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.gossip.Network;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jgroups.JChannel;
import org.jgroups.stack.IpAddress;

/**
 * A cluster over the connections and the discovery of JGroups. Frames go over {@link Links}.
 *
 * <p>Threading: {@link #send} never waits. Frames come by threads of the library, which wait for nothing here: they go
 * into the mailbox.
 * <br>Ownership: {@link #close} leaves the cluster; a closed one is not opened again.
 */
final class JGroupsCluster implements Network, AutoCloseable {

    /** For an answer of members that are there: a machine may be busy, above all that of a node that has just started. */
    private static final int PATIENCE_MILLIS = 5_000;

    private final EngineSettings settings;
    private final Mailbox mailbox;
    private final PeerSockets sockets;
    private final Stack stack;
    private final JChannel channel;
    private final Links links;

    JGroupsCluster(
            EngineSettings settings, Collection<InetSocketAddress> seeds, Mailbox mailbox, EngineCounters counters)
            throws EngineException {
        this.settings = settings;
        this.mailbox = mailbox;
        this.sockets = new PeerSockets(settings, settings.detection().connectionSilenceMillis(), counters);
        this.stack = new Stack(settings, sockets, counters);
        this.links = new Links(settings, stack.tcp(), mailbox, counters);
        stack.tcp().shareWith(links);
        try {
            channel = new JChannel(stack.protocols(seeds));
            stack.closeDiagnostics();
        } catch (Exception e) {
            throw new EngineException("the cluster cannot be set up: " + e.getMessage(), e);
        }
        channel.name(settings.self().name());
        channel.addAddressGenerator(() -> MemberAddress.of(settings.self()));
    }

    /**
     * Listens and searches, and after the first search tells the mailbox which nodes to wait for.
     *
     * @param expectOthers whether somebody is there, so that an answer is worth waiting for
     */
    void join(boolean expectOthers) throws EngineException {
        try {
            channel.connect(settings.cluster());
        } catch (Exception e) {
            throw new EngineException("the cluster cannot be joined: " + rootMessage(e), e);
        }
        Detection detection = settings.detection();
        try {
            stack.discovery()
                    .firstSearch(expectOthers ? PATIENCE_MILLIS : 2L * detection.connectMillis(), links::hears);
            stack.discovery().searchEvery(detection.mergeMillis());
            mailbox.putView(links.contacts());
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    private static String rootMessage(Throwable problem) {
        Throwable root = problem;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root.getMessage() == null ? root.toString() : root.getMessage();
    }

    List<InetAddress> peerAddresses() {
        return links.addresses();
    }

    /** Where members are looked for from now on. */
    void seek(Collection<InetSocketAddress> seeds) {
        stack.seek(seeds);
    }

    /** Other certificates, for connections to come; those that are there stay. */
    void renew(SSLContext tls) {
        sockets.renew(tls);
    }

    @Override
    public boolean send(Member to, Lane lane, byte[] frame) {
        return links.send(to, lane, frame);
    }

    @Override
    public List<Member> contacts() {
        return links.contacts();
    }

    @Override
    public void connect(Member member, InetSocketAddress address) {
        IpAddress physical = new IpAddress(address);
        links.onMentioned(member, physical);
        stack.discovery().remember(physical);
    }

    @Override
    public void close() {
        links.close();
        channel.close();
    }
}
