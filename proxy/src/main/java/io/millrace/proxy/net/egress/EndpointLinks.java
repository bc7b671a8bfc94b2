package io.millrace.proxy.net.egress;

import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The links of one endpoint, and how each is used now. A reload keeps the object while the endpoint has links. Links
 * without a source address of the endpoint's family are left out. Threading: any thread.
 */
@NullMarked
public final class EndpointLinks {
    private final Links links;
    private final InetSocketAddress address;
    private final AtomicLong turns;

    /** The open TCP sockets of each worker. Only that worker touches its set. */
    private final List<Set<LinkLease>> leases;

    private volatile List<Link> primary = List.of();
    private volatile List<Link> backup = List.of();
    private volatile LinkSelection selection = LinkSelection.EMPTY;
    private volatile boolean closeOnDown;
    private List<List<Link>> levels = List.of();
    private boolean published;

    public EndpointLinks(Links links, InetSocketAddress address) {
        this.links = links;
        this.address = address;
        // Endpoints with one connection each must not all start on the same link.
        this.turns = new AtomicLong(links.nextFirstTurn());
        this.leases = Stream.<Set<LinkLease>>generate(HashSet::new)
                .limit(links.workers().size())
                .toList();
    }

    public InetSocketAddress address() {
        return address;
    }

    public List<Link> primary() {
        return primary;
    }

    public List<Link> backup() {
        return backup;
    }

    /** Whether a dead link also ends TCP relays, tunnels and requests that cannot be retried. */
    public void closeOnDown(boolean wanted) {
        closeOnDown = wanted;
    }

    /** Applies a configuration. Links that stay in their role keep their published use. */
    public synchronized void configure(ViaConfig via) {
        Map<Link, LinkPath> known = new HashMap<>();
        selection.published().keySet().forEach(path -> known.put(path.link(), path));
        List<Link> nextPrimary = reaching(via.primary());
        List<Link> nextBackup = reaching(via.backup());
        Map<LinkPath, LinkUse> uses = new LinkedHashMap<>();
        boolean sourcesChanged = false;
        for (Link link :
                Stream.concat(nextPrimary.stream(), nextBackup.stream()).toList()) {
            LinkPath path = known.computeIfAbsent(link, LinkPath::new);
            path.countFor(via.all());
            sourcesChanged |= path.sources(links.sources(link, address.getAddress()));
            boolean isPrimary = nextPrimary.contains(link);
            boolean sameRole = (isPrimary ? primary : backup).contains(link);
            uses.put(path, published && sameRole ? use(link) : isPrimary ? LinkUse.ACTIVE : LinkUse.STANDBY);
        }
        List<List<Link>> nextLevels = via.levels().stream().map(this::reaching).toList();
        boolean rolesChanged = !nextLevels.equals(levels);
        levels = nextLevels;
        primary = nextPrimary;
        backup = nextBackup;
        if (sourcesChanged || rolesChanged || !uses.equals(selection.published())) {
            switchTo(uses);
        }
    }

    private List<Link> reaching(List<String> names) {
        return names.stream()
                .map(links::named)
                .filter(Objects::nonNull)
                .filter(link -> link.config().reaches(address.getAddress()))
                .toList();
    }

    /**
     * Sets the use of each link; cheap if nothing changes. Until the first call, primary links are active and backups
     * are on standby. If no link is active or on standby, the data path tries those that are down.
     */
    public synchronized void publish(Function<Link, LinkUse> use) {
        published = true;
        Map<LinkPath, LinkUse> uses = new LinkedHashMap<>();
        selection.published().keySet().forEach(path -> uses.put(path, use.apply(path.link())));
        if (!uses.equals(selection.published())) {
            switchTo(uses);
        }
    }

    /** Gives each link with the number of requests, connections and flows that it has carried to the endpoint. */
    public void forEachRequestCount(ObjLongConsumer<Link> action) {
        selection
                .published()
                .keySet()
                .forEach(path -> action.accept(path.link(), path.requests().sum()));
    }

    /** A link that the endpoint does not have counts as drained. */
    public LinkUse use(Link link) {
        return selection.published().entrySet().stream()
                .filter(entry -> entry.getKey().link() == link)
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(LinkUse.DRAINED);
    }

    /** Gives a lease to a socket that another process has connected over {@code link}, if the endpoint still has that link. */
    public void adopt(Worker worker, TcpSocket socket, String link) {
        LinkSelection current = selection;
        for (LinkPath path : current.published().keySet()) {
            if (path.link().name().equals(link)) {
                LinkLease lease = new LinkLease(this, path, path.sourceOf(socket.localAddress()), worker, false);
                lease.connected(socket);
                socket.account(lease);
                if (lease.follow(current, false)) {
                    lease.notifyUser(closeOnDown);
                }
            }
        }
    }

    /** When a link joins the preferred ones, all keep-alive connections are retired, or it would get no traffic. */
    private void switchTo(Map<LinkPath, LinkUse> uses) {
        LinkSelection before = selection;
        LinkSelection next = new LinkSelection(uses, levels);
        List<LinkPath> joined = next.preferred().stream()
                .filter(path -> !before.preferred().contains(path))
                .toList();
        joined.forEach(LinkPath::works);
        selection = next;
        if (!before.published().isEmpty()) {
            reviewConnections(next, !joined.isEmpty());
        }
    }

    private void reviewConnections(LinkSelection decided, boolean rebalance) {
        try {
            links.workers().forEach(worker -> worker.execute(() -> review(worker, decided, rebalance)));
        } catch (RejectedExecutionException stopping) {
            // The workers have closed their connections.
        }
    }

    /** Marks all connections first, so that a retried request cannot pick another one of the same dead link. */
    private void review(Worker worker, LinkSelection decided, boolean rebalance) {
        List<LinkLease> affected = leases(worker).stream()
                .filter(lease -> lease.follow(decided, rebalance))
                .toList();
        affected.forEach(lease -> lease.notifyUser(closeOnDown));
    }

    /** A connect over {@code path} has failed or stalled, and another link has reached the endpoint. */
    void blame(LinkPath path, String reason, boolean dropsPackets, long nowNanos) {
        path.link().connectFailures().increment();
        if (path.backoff().failedLately(nowNanos)) {
            return;
        }
        if (path.failed(dropsPackets, nowNanos)) {
            reviewConnections(selection, false);
        }
        links.listener().onConnectFailed(this, path.link(), reason);
    }

    List<LinkPath> nextOrder(long nowNanos, long trialNanos) {
        return selection.order(turns.getAndIncrement(), nowNanos, trialNanos);
    }

    LinkSelection selection() {
        return selection;
    }

    Set<LinkLease> leases(Worker worker) {
        return leases.get(worker.index());
    }
}
