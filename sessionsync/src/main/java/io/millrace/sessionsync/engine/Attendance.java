package io.millrace.sessionsync.engine;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a node that is gone from one that may be running although it is not heard. The seeds are the operator's list of
 * the nodes that should be there.
 *
 * <p>Threading: any thread. Limits: the last {@value Seeds#MOST} nodes.
 */
@NullMarked
public final class Attendance {

    /** {@code retired}: since it was last a member, its address has left the seeds or gone to another node. */
    private record Seen(InetSocketAddress address, boolean retired) {}

    private final InetSocketAddress self;
    private final Supplier<Map<String, InetSocketAddress>> members;
    private final Predicate<InetSocketAddress> refuses;
    private final SequencedMap<String, Seen> seen = new LinkedHashMap<>();
    private Set<InetSocketAddress> seeds = Set.of();

    Attendance(
            InetSocketAddress self,
            Supplier<Map<String, InetSocketAddress>> members,
            Predicate<InetSocketAddress> refuses) {
        this.self = self;
        this.members = members;
        this.refuses = refuses;
    }

    synchronized void noteMembers() {
        Map<String, InetSocketAddress> present = members.get();
        retire(Set.copyOf(present.values())::contains);
        present.forEach((name, address) -> seen.putLast(name, new Seen(address, false)));
        while (seen.size() > Seeds.MOST) {
            seen.pollFirstEntry();
        }
    }

    synchronized void onSeeds(Set<InetSocketAddress> next) {
        retire(address -> seeds.contains(address) && !next.contains(address));
        seeds = next;
        noteMembers();
    }

    private void retire(Predicate<InetSocketAddress> addresses) {
        seen.replaceAll((_, node) -> addresses.test(node.address()) ? new Seen(node.address(), true) : node);
    }

    /**
     * Whether a node is retired, or has stopped and shows no sign of a new start. May wait briefly.
     *
     * @param stopped whether its last report announced a graceful shutdown
     */
    public boolean isGone(String name, boolean stopped) {
        Seen node;
        boolean listed;
        synchronized (this) {
            noteMembers();
            node = seen.get(name);
            listed = node != null && seeds.contains(node.address());
        }
        return node != null && (node.retired() || (stopped && (!listed || refuses.test(node.address()))));
    }

    /** The seeds that are neither this node nor one of these. A host name without addresses is unresolved. */
    public synchronized List<InetSocketAddress> seedsBesides(Set<String> names) {
        noteMembers();
        Set<InetSocketAddress> known = new HashSet<>(Set.of(self));
        seen.forEach((name, node) -> {
            if (names.contains(name) && !node.retired()) {
                known.add(node.address());
            }
        });
        return seeds.stream()
                .filter(seed -> !known.contains(seed) && (seed.isUnresolved() || isLikeOwn(seed.getAddress())))
                .toList();
    }

    /** A node's host name may also have an address of the other family, and on the node itself one of loopback. */
    private boolean isLikeOwn(InetAddress address) {
        InetAddress own = self.getAddress();
        return address.getAddress().length == own.getAddress().length
                && address.isLoopbackAddress() == own.isLoopbackAddress();
    }
}
