package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.transfer.InheritedSockets;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes the tables of earlier processes that the configuration no longer has. The kernel is asked for them once. */
@NullMarked
final class Leftovers {
    private static final Logger LOG = LoggerFactory.getLogger(Leftovers.class);
    private static final Pattern TABLE = Pattern.compile("(?ms)^table (\\S+) (\\S+) \\{(.*?)^}");

    /** Whether each table was this node's. The others stay here, because a reload may bind their addresses. */
    private final Map<Service, Boolean> found = new HashMap<>();

    private boolean listed;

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
        if (listed
                || listeners.stream()
                        .flatMap(listener -> listener.binds().stream())
                        .allMatch(
                                bind -> bind.getPort() == 0 || bind.getAddress().isLoopbackAddress())) {
            return;
        }
        listed = true;
        try {
            Map<Service, String> tables = HostRequirements.missing() == null ? tables() : Map.of();
            for (Map.Entry<Service, String> table : tables.entrySet()) {
                Service service = table.getKey();
                // Two nodes on a host can have the same name.
                boolean sameName = table.getValue().contains("chain " + Ruleset.OWNER + Long.toHexString(owner) + " ");
                found.put(
                        service,
                        predecessor.covers(!service.tcp(), service.address())
                                || (sameName && !LocalSockets.isBound(service)));
            }
        } catch (IOException e) {
            LOG.debug("forwarding: cannot look for the tables of an earlier process", e);
        }
    }

    /** Call it when the listeners are bound, and before their rules are installed. */
    void remove(List<ListenerConfig> listeners, Set<Service> wanted) {
        found.keySet().removeAll(wanted);
        found.entrySet().removeIf(table -> removeIfStale(table.getKey(), table.getValue(), listeners));
    }

    private static boolean removeIfStale(Service service, boolean owned, List<ListenerConfig> listeners) {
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
