package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.transfer.InheritedSockets;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes the tables of earlier processes that the configuration no longer has. It looks whenever a bind is new. */
@NullMarked
final class Leftovers {
    private static final Logger LOG = LoggerFactory.getLogger(Leftovers.class);
    private static final Pattern TABLE = Pattern.compile("(?ms)^table (\\S+) (\\S+) \\{(.*?)^}");

    private record Bind(InetSocketAddress address, Protocol protocol, boolean http3) {}

    /** Whether each table was this node's. */
    private final Map<Service, Boolean> found = new HashMap<>();

    private Set<Bind> binds = Set.of();

    /** Our tables in this network namespace, each with the listing of its chains. */
    static Map<Service, String> tables() throws IOException {
        Map<Service, String> tables = new HashMap<>();
        TABLE.matcher(Nft.run("", "list", "chains")).results().forEach(table -> {
            Service service = Service.parse(table.group(2));
            if (service != null && service.family().equals(table.group(1))) {
                tables.put(service, table.group(3));
            }
        });
        return tables;
    }

    /** In an upgrade, call it while the predecessor's sockets are known. */
    void find(List<ListenerConfig> listeners, long owner, InheritedSockets predecessor) {
        Set<Bind> before = binds;
        binds = listeners.stream()
                .flatMap(listener -> listener.binds().stream()
                        .filter(bind ->
                                bind.getPort() != 0 && !bind.getAddress().isLoopbackAddress())
                        .map(bind -> new Bind(bind, listener.protocol(), listener.http3())))
                .collect(Collectors.toSet());
        if (before.containsAll(binds)) {
            return;
        }
        found.clear();
        try {
            Map<Service, String> tables = HostRequirements.missing() == null ? tables() : Map.of();
            for (Map.Entry<Service, String> table : tables.entrySet()) {
                Service service = table.getKey();
                // Two nodes on a host can run the same file, with other variables.
                boolean sameOwner = table.getValue().contains("chain " + Ruleset.OWNER + Long.toHexString(owner) + " ");
                found.put(
                        service,
                        predecessor.covers(!service.tcp(), service.address())
                                || (before.isEmpty() && sameOwner && !LocalSockets.isBound(service)));
            }
        } catch (IOException e) {
            LOG.debug("forwarding: cannot look for the tables of an earlier process", e);
        }
    }

    /** Call it when the listeners are bound, and before their rules are installed. Returns those with open connections. */
    List<Service> removeUnused(List<ListenerConfig> listeners, Predicate<Service> running) {
        found.keySet().removeIf(running);
        List<Service> inUse = new ArrayList<>();
        found.entrySet().removeIf(table -> removeIfStale(table.getKey(), table.getValue(), listeners, inUse));
        return inUse;
    }

    private static boolean hasConnections(Service service, Netlink netlink) throws IOException {
        NftTable table = new NftTable(netlink, service);
        if (!service.tcp() || table.fingerprint().rules() == 0) {
            return false;
        }
        return service.mode() == Mode.NAT
                ? !new Conntrack(netlink, service)
                        .list(entry -> !entry.flow().isClosed(), 1)
                        .isEmpty()
                : !table.list("flows", 1).isEmpty() || DirectRules.hasPartlyOpenFlows(service, table);
    }

    private static boolean removeIfStale(
            Service service, boolean owned, List<ListenerConfig> listeners, List<Service> inUse) {
        List<InetAddress> bound = listeners.stream()
                .filter(listener -> (listener.protocol() != Protocol.UDP) == service.tcp() || listener.http3())
                .flatMap(listener -> listener.binds().stream())
                .filter(bind -> bind.getPort() == service.address().getPort())
                .map(InetSocketAddress::getAddress)
                .toList();
        boolean wildcard =
                bound.stream().anyMatch(ip -> ip.isAnyLocalAddress() && (service.ipv4() || ip instanceof Inet6Address));
        try (Netlink netlink = new Netlink()) {
            if (owned || bound.contains(service.address().getAddress()) || wildcard) {
                if (hasConnections(service, netlink)) {
                    inUse.add(service);
                    return true;
                }
                Installation.remove(service, netlink);
                LOG.info("forwarding {}: removed table {} of an earlier process", service, service.table());
                return true;
            }
        } catch (IOException e) {
            LOG.warn(
                    "forwarding {}: cannot remove the table of an earlier process: {}; run `millrace forwarding clear --force {}`",
                    service,
                    e.getMessage(),
                    IpLiteral.textWithPort(service.address()));
        }
        return false;
    }
}
