package io.millrace.proxy.feature.importer.keepalived;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.forwarding.ForwardingFeature;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates one LVS {@code virtual_server} into a listener and its pool. */
@NullMarked
final class VirtualServer {

    private static final String FTP_PORT = "21";

    private final Directive server;
    private final Translation out;
    private final KeepalivedBlock block;

    private VirtualServer(Directive server, Translation out) {
        this.server = server;
        this.out = out;
        this.block = new KeepalivedBlock(server, out);
    }

    /** Translates it; {@code groups} are the file's {@code virtual_server_group} blocks. It adds its addresses to {@code forwarded} if the kernel serves them. */
    static void translate(Directive server, List<Directive> groups, List<Directive> forwarded, Translation out) {
        List<Directive> addresses = server.arg(0).equals("group")
                ? groups.stream()
                        .filter(group -> group.arg(0).equals(server.arg(1)))
                        .flatMap(group -> group.children().stream())
                        .toList()
                : List.of(server);
        if (addresses.stream()
                .anyMatch(each -> each.arg(1).equals("0") && !each.name().equals("fwmark"))) {
            out.refused(
                    server,
                    "a proxy cannot listen on all ports, because it connects from them too; write a listener with the"
                            + " ports or ranges in use, and a pool whose endpoints have no port");
        } else if (addresses.isEmpty() || !addresses.stream().allMatch(VirtualServer::hasAddressAndPort)) {
            out.refused(server, "a listener needs an address and a port, not a firewall mark, a range or all ports");
        } else if (server.children("protocol").stream()
                .anyMatch(protocol -> !protocol.arg(0).matches("(?i)tcp|udp"))) {
            out.refused(server, "Millrace balances only TCP and UDP; keep this service on LVS");
        } else if (server.children("real_server").isEmpty()) {
            out.refused(server, "it has no real_server; add one, or delete it");
        } else {
            addresses.forEach(out::covered);
            VirtualServer virtual = new VirtualServer(server, out);
            // Without NAT, each port of a group leads to the same port of the real servers.
            addresses.stream()
                    .collect(Collectors.groupingBy(
                            each -> virtual.isKind("NAT") ? "" : each.arg(1), LinkedHashMap::new, Collectors.toList()))
                    .values()
                    .forEach(samePort -> virtual.add(samePort, forwarded));
        }
    }

    private boolean isKind(String kind) {
        return block.word("NAT", "lb_kind", "lvs_method").equalsIgnoreCase(kind);
    }

    /** Why direct routing has to become a relay; null if it need not. A limit is a guard, so it is never dropped. */
    private @Nullable String obstacleToDirect(List<Directive> addresses, int forwarded) {
        List<Directive> reals = server.children("real_server");
        if (forwarded + addresses.size() > ForwardingFeature.MAX_ADDRESSES) {
            return "takes at most " + ForwardingFeature.MAX_ADDRESSES + " addresses";
        }
        if (!reals.stream().allMatch(real -> reachesDirectly(addresses, real))) {
            return "needs routable addresses of one IP version, and real servers on other hosts";
        }
        return reals.stream()
                        .flatMap(real -> real.children("uthreshold").stream())
                        .allMatch(limit -> limit.arg(0).equals("0"))
                ? null
                : "cannot enforce uthreshold (delete that and import again)";
    }

    private static boolean reachesDirectly(List<Directive> addresses, Directive real) {
        InetAddress to = routable(real);
        return to != null
                && addresses.stream()
                        .map(VirtualServer::routable)
                        .allMatch(from -> from != null && from.getClass() == to.getClass() && !from.equals(to));
    }

    private static @Nullable InetAddress routable(Directive directive) {
        InetAddress ip = IpLiteral.parseOrNull(directive.arg(0));
        return ip != null && ForwardingFeature.canForward(ip) ? ip : null;
    }

    private void add(List<Directive> addresses, List<Directive> forwarded) {
        String obstacle = isKind("DR") ? obstacleToDirect(addresses, forwarded.size()) : null;
        boolean isDirect = isKind("DR") && obstacle == null;
        String protocol = block.word("tcp", "protocol").toLowerCase(Locale.ROOT);
        String port = addresses.get(0).arg(1);
        String name = server.arg(0).equals("group") ? server.arg(1) : protocol + "-" + server.arg(0) + "-" + port;
        Mapping pool = out.addPool(name);
        Mapping listener = out.addListener(name)
                .put(
                        "bind",
                        Mapping.oneOrList(addresses.stream()
                                .map(each -> join(each.arg(0), each.arg(1)))
                                .toList()))
                .put("protocol", protocol)
                .put("forwarding", isDirect ? "direct" : null)
                .put("pool", Translation.nameOf(pool));
        if (protocol.equals("udp")) {
            listener.child("udp").put("idle-timeout", Duration.ofMinutes(5));
            listener.child("udp").put("requests", block.last("ops") == null || isDirect ? null : 1);
        }
        balance(pool, isDirect);
        boolean isNat = isKind("NAT");
        pool.put("transparent", isNat ? true : null);
        if (isDirect) {
            forwarded.addAll(addresses);
            out.needsAction(
                    server,
                    listener,
                    "the node needs nftables and CAP_NET_ADMIN (Debian: /usr/share/millrace/enable-forwarding),"
                            + " and a cluster to copy connections; real servers keep the virtual address and their ARP settings");
            block.differ("ops", listener, "the datagrams from one client port stay with one endpoint");
        } else {
            out.needsAction(
                    server,
                    pool,
                    isNat
                            ? "backends see the client's address only with the routing rules for transparent pools"
                            : "Millrace is a proxy: backends see the node's address, must listen on their own, and reply"
                                    + " through the node"
                                    + (obstacle == null ? "" : "; forwarding: direct " + obstacle));
        }
        if (protocol.equals("tcp")
                && addresses.stream().anyMatch(each -> each.arg(1).equals(FTP_PORT))) {
            out.needsAction(
                    server,
                    listener,
                    "LVS also sends FTP's data ports (20, and those from 1024) to this service; add the passive"
                            + " range to bind, remove the endpoints' ports, and give the health check a port");
        }
        persistence(pool);
        RealServerChecks.translate(server, block, isNat ? null : port, pool, out);
        Mapping failover = pool.put("ejection", "off").child("failover").put("slow-start", Duration.ZERO);
        int quorum = block.number(1, 1, 20_000, "quorum");
        failover.put("min-available", quorum == 1 ? null : quorum);
        if (quorum > 1) {
            block.differ("quorum", pool, "min-available counts endpoints, not their weights");
        }
        limits(pool, protocol);
        Directive sorry = block.last("sorry_server");
        if (sorry != null && isDirect && !reachesDirectly(addresses, sorry)) {
            out.refused(sorry, "forwarding: direct cannot reach it; add a backup zone with a server on another host");
            sorry = null;
        }
        endpoints(pool, failover, sorry, isNat, port);
        block.ignore(
                "omega|ha_suspend|ip_family|nat_mask|net_mask|warmup|sorry_server_inhibit|sorry_server_lvs_method");
        block.differ("alpha|hysteresis|inhibit_on_failure", pool, "Millrace's own health rules apply");
        block.differ("smtp_alert", pool, VrrpInstances.NO_MAIL);
        block.refuseGuard("quorum_up|quorum_down", "Millrace runs no scripts; use an alarm's webhook");
    }

    private void balance(Mapping pool, boolean isDirect) {
        String scheduler = block.word("wlc", "lb_algo", "lvs_sched");
        switch (scheduler) {
            case "rr", "wrr" -> pool.put("balance", "round-robin");
            case "lc", "wlc" -> pool.put("balance", "least-connections");
            case "sh", "mh" -> pool.put("balance", "maglev").child("hash").put("on", "source");
            default -> {
                pool.put("balance", scheduler.matches("fo|ovf") ? "first-available" : "least-connections");
                block.differ("lb_algo|lvs_sched", pool, "replaced by the nearest algorithm");
            }
        }
        if (isDirect && !scheduler.matches("sh|mh|fo|ovf")) {
            pool.put("balance", "round-robin");
            out.differs(
                    Objects.requireNonNullElse(block.last("lb_algo", "lvs_sched"), server),
                    pool,
                    "a weighted hash of the client's address and port replaces the scheduler");
        }
        // mh hashes the real servers' ports too, as Millrace does.
        if (scheduler.equals("sh") && server.children("sh-port").isEmpty()) {
            out.sessions().hashed(server, pool);
        }
        block.differ("[sm]h-port|[sm]h-fallback|flag-[123]", pool, "the hash is on the address, with fallback");
    }

    private void persistence(Mapping pool) {
        Directive timeout = block.last("persistence_timeout");
        if (timeout != null && !timeout.arg(0).equals("0")) {
            Duration idle = timeout.args().isEmpty()
                    ? Duration.ofMinutes(6)
                    : block.seconds(Duration.ofMinutes(6), Duration.ofSeconds(1), Duration.ofDays(30), timeout.name());
            pool.child("affinity").child("table").put("on", "source").put("idle", idle);
        }
        block.differ("persistence_granularity", pool, "each client address has its own sticky session");
    }

    /** LVS has no queue for connections above the threshold. */
    private void limits(Mapping pool, String protocol) {
        List<KeepalivedBlock> reals = server.children("real_server").stream()
                .map(real -> new KeepalivedBlock(real, out))
                .toList();
        List<String> limits = reals.stream()
                .map(real -> real.word("0", "uthreshold"))
                .distinct()
                .toList();
        if (limits.size() == 1 && limits.get(0).matches("[1-9][0-9]{0,5}") && protocol.equals("tcp")) {
            pool.child("limits")
                    .put("per-endpoint", Integer.valueOf(limits.get(0)))
                    .put("queue", 0);
        } else if (!limits.equals(List.of("0"))) {
            reals.forEach(real -> real.refuseGuard(
                    "uthreshold", "a TCP pool has one limits.per-endpoint, and a UDP pool none; choose it"));
        }
    }

    private void endpoints(
            Mapping pool, Mapping failover, @Nullable Directive sorry, boolean isNat, String virtualPort) {
        // Of these schedulers, only a weight of 0 has an effect.
        boolean isWeighted = !block.word("wlc", "lb_algo", "lvs_sched").matches("rr|lc");
        Map<String, Object> endpoints = new LinkedHashMap<>();
        for (Directive real : server.children("real_server")) {
            KeepalivedBlock settings = new KeepalivedBlock(real, out);
            String address = target(real, isNat, virtualPort);
            int weight = settings.number(1, 0, 256, "weight");
            boolean isPlain = weight == 1 || (weight > 1 && !isWeighted);
            endpoints.put(
                    address, isPlain ? address : Mapping.of("address", address).put("weight", weight));
            settings.ignore("warmup|lthreshold");
            settings.differ("alpha|inhibit_on_failure", pool, "Millrace's own health rules apply");
            settings.differ("smtp_alert", pool, VrrpInstances.NO_MAIL);
            settings.refuseGuard("notify_.*", "Millrace runs no scripts; use an alarm's webhook");
        }
        if (sorry == null) {
            pool.put("endpoints", List.copyOf(endpoints.values()));
            return;
        }
        failover.put("overprovisioning", "off").put("hold-down", Duration.ZERO).put("ramp-step", "100%");
        pool.append("zones", Mapping.of("name", "main").put("endpoints", List.copyOf(endpoints.values())));
        pool.append(
                "zones",
                Mapping.of("name", "sorry")
                        .put("role", "backup")
                        .put("endpoints", List.of(target(sorry, isNat, virtualPort))));
        if (pool.has("health-check")) {
            out.differs(sorry, pool, "it must pass the pool's health check too");
        }
    }

    /** Direct routing and tunnels cannot change the port. */
    private static String target(Directive real, boolean isNat, String virtualPort) {
        return join(real.arg(0), hasAddressAndPort(real) && isNat ? real.arg(1) : virtualPort);
    }

    private static boolean hasAddressAndPort(Directive directive) {
        return directive.arg(0).matches("[0-9a-fA-F]*[.:][0-9a-fA-F.:]+")
                && directive.arg(1).matches("[1-9][0-9]{0,4}");
    }

    private static String join(String address, String port) {
        return (address.contains(":") ? "[" + address + "]" : address) + ":" + port;
    }
}
