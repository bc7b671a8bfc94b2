package io.millrace.proxy.egress;

import io.millrace.proxy.config.ViaConfig;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The links of one endpoint, and how each is used now. A reload keeps the object while the endpoint has links. Links
 * without a source address of the endpoint's family are left out. Threading: any thread.
 */
@NullMarked
public final class EndpointLinks {
    private final Links links;
    private final InetSocketAddress address;
    private volatile List<Link> primary = List.of();
    private volatile List<Link> backup = List.of();
    private volatile Map<Link, LinkUse> uses = Map.of();

    public EndpointLinks(Links links, InetSocketAddress address) {
        this.links = links;
        this.address = address;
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

    /** Applies a configuration. Links that stay keep their published use. */
    public synchronized void configure(ViaConfig via) {
        primary = reaching(via.primary());
        backup = reaching(via.backup());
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
        uses = java.util.stream.Stream.concat(primary.stream(), backup.stream()).collect(Collectors.toMap(l -> l, use));
    }

    public LinkUse use(Link link) {
        return uses.getOrDefault(link, primary.contains(link) ? LinkUse.ACTIVE : LinkUse.STANDBY);
    }
}
