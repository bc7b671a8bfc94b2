package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Topic;
import io.millrace.proxy.feature.forwarding.ForwardingConfig.Binding;
import java.io.IOException;
import java.math.BigInteger;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds the settings of this host, and the endpoints, with which installed rules do not work. It changes nothing. */
@NullMarked
final class HostProblems {
    private static final int MAX_ROUTES = 10_000;

    private final Map<String, ProblemReport> found = new TreeMap<>();

    private final Set<Binding> bindings;

    private HostProblems(Set<Binding> bindings) {
        this.bindings = bindings;
    }

    static List<ProblemReport> find(Map<Binding, List<InetSocketAddress>> endpoints, Netlink netlink)
            throws IOException {
        HostProblems problems = new HostProblems(endpoints.keySet());
        List<Service> services =
                endpoints.keySet().stream().map(Binding::service).toList();
        for (Service service : services) {
            if (service.mode() == Mode.NAT) {
                problems.natSettings(service);
            }
        }
        for (Firewall.Chain chain : Firewall.dropPolicies(netlink)) {
            if (services.stream().anyMatch(chain::affects) && !Firewall.hasException(chain, netlink)) {
                problems.dropPolicy(chain);
            }
        }
        problems.endpoints(endpoints);
        return List.copyOf(problems.found.values());
    }

    private void natSettings(Service service) throws IOException {
        String key = service.ipv4() ? "net.ipv4.ip_forward" : "net.ipv6.conf.all.forwarding";
        if (sysctl(key) == 0) {
            add(
                    problem(
                            key,
                            Severity.CRITICAL,
                            "%1$s is 0, so nat passes no packets; run `sysctl -w %1$s=1`, and set it in /etc/sysctl.d"
                                    .formatted(key)),
                    each -> each.mode() == Mode.NAT && each.ipv4() == service.ipv4());
        }
        conntrack(trackedFlows(), maxTrackedFlows()).ifPresent(this::add);
    }

    /** Negative if conntrack is not loaded. */
    static long trackedFlows() throws IOException {
        return sysctl("net.netfilter.nf_conntrack_count");
    }

    static long maxTrackedFlows() throws IOException {
        return sysctl("net.netfilter.nf_conntrack_max");
    }

    /** The count of a full table stays a little below the limit, as entries expire. */
    static Optional<ProblemReport> conntrack(long count, long max) {
        boolean full = count * 100 >= max * 99;
        return max <= 0 || count * 100 < max * 90
                ? Optional.empty()
                : Optional.of(problem(
                        full ? "conntrack-full" : "conntrack-nearly-full",
                        full ? Severity.CRITICAL : Severity.WARNING,
                        "the conntrack table is %s (%s of %s), and a full table drops new connections; run `sysctl -w net.netfilter.nf_conntrack_max=%s`"
                                .formatted(full ? "full" : "nearly full", count, max, 2 * max)));
    }

    private void dropPolicy(Firewall.Chain chain) {
        boolean nat = chain.mode() == Mode.NAT;
        String name = chain.family() + " " + chain.table() + " " + chain.name();
        // iptables refuses to work on a table that has rules which it cannot express.
        String remedy = name.matches("ip6? (filter|mangle|security) (FORWARD|OUTPUT)")
                ? "%stables -t %s -I %s -m conntrack --ctstate %s -j ACCEPT"
                        .formatted(chain.family(), chain.table(), chain.name(), nat ? "DNAT" : "UNTRACKED")
                : "nft insert rule " + name + (nat ? " ct status dnat accept" : " ct state untracked accept");
        add(
                problem(
                        name,
                        Severity.WARNING,
                        "firewall chain %s has policy drop, which blocks %s; run `%s`, and save that rule"
                                .formatted(name, chain.mode().word(), remedy)),
                chain::affects);
    }

    private void endpoints(Map<Binding, List<InetSocketAddress>> endpoints) throws IOException {
        Set<InetAddress> own = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .collect(Collectors.toSet());
        Predicate<InetAddress> onLink =
                endpoints.keySet().stream().anyMatch(each -> each.service().mode() == Mode.DIRECT)
                        ? onLink()
                        : ip -> true;
        endpoints.forEach((binding, addresses) -> {
            Service service = binding.service();
            List<Service> siblings = binding.listener().binds().stream()
                    .map(bind -> new Service(service.mode(), service.tcp(), bind))
                    .toList();
            boolean served = addresses.stream().anyMatch(each -> service.obstacle(each) == null);
            if (service.mode() == Mode.DIRECT) {
                addresses.stream()
                        .filter(service::reaches)
                        .findFirst()
                        .ifPresent(endpoint -> source(service, endpoint));
            }
            List<String> faults = new ArrayList<>();
            addresses.stream().filter(each -> !each.isUnresolved()).forEach(endpoint -> {
                String fault = service.obstacle(endpoint);
                if (fault != null) {
                    fault = served && siblings.stream().anyMatch(other -> other.reaches(endpoint)) ? null : fault;
                } else if (own.contains(endpoint.getAddress())) {
                    fault = "is on this host";
                } else if (service.mode() == Mode.DIRECT && !onLink.test(endpoint.getAddress())) {
                    fault = "is not on a network segment of this host";
                }
                if (fault != null) {
                    faults.add(IpLiteral.textWithPort(endpoint) + " " + fault);
                }
            });
            if (!faults.isEmpty()) {
                add(
                        problem(
                                service.table(),
                                Severity.WARNING,
                                "%s cannot forward to %s of %s endpoints of pool %s: %s (expected: %s%s, or forwarding: relay)"
                                        .formatted(
                                                service,
                                                faults.size(),
                                                addresses.size(),
                                                binding.pool().name(),
                                                faults.get(0),
                                                service.expectedEndpoint(),
                                                service.mode() == Mode.DIRECT ? ", with no router between" : "")),
                        service::equals);
            }
        });
    }

    /** Connecting a UDP socket sends nothing, and shows the source address that health checks get. */
    private void source(Service service, InetSocketAddress endpoint) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(endpoint);
            if (socket.getLocalAddress().equals(service.address().getAddress())) {
                add(problem(
                                "source/" + service.ip(),
                                Severity.CRITICAL,
                                "health checks come from " + service.ip()
                                        + ", which the backends of direct hold too, so they cannot reply;"
                                        + " give the listener another address than the host's own, or use nat")
                        .survivable());
            }
        } catch (IOException noRoute) {
            // Reported as an endpoint that is not on a segment of this host.
        }
    }

    /** Whether a route without a gateway covers an address. It is assumed on a host with very many routes. */
    private static Predicate<InetAddress> onLink() throws IOException {
        List<String[]> ipv4 = routes("route");
        List<String[]> ipv6 = routes("ipv6_route");
        List<Cidr> segments = Stream.concat(
                        ipv4.stream()
                                .filter(route -> route[2].matches("0+") && !route[0].equals("*"))
                                .map(route -> new Cidr(
                                        LocalSockets.ip(route[1]),
                                        Integer.bitCount(HexFormat.fromHexDigits(route[7])))),
                        ipv6.stream()
                                .filter(route -> route[4].matches("0+") && !route[route.length - 1].equals("lo"))
                                .map(route -> new Cidr(
                                        IpLiteral.ofBytes(HexFormat.of().parseHex(route[0])),
                                        HexFormat.fromHexDigits(route[1]))))
                .toList();
        return ip -> Math.max(ipv4.size(), ipv6.size()) == MAX_ROUTES
                || segments.stream().anyMatch(segment -> covers(segment, ip.getAddress()));
    }

    private static boolean covers(Cidr segment, byte[] ip) {
        byte[] network = segment.network().getAddress();
        return network.length == ip.length
                && new BigInteger(1, network).xor(new BigInteger(1, ip)).bitLength()
                        <= 8 * ip.length - segment.prefixBits();
    }

    private static List<String[]> routes(String file) throws IOException {
        try (Stream<String> lines = LocalSockets.lines(file)) {
            return lines.limit(MAX_ROUTES)
                    .map(line -> line.strip().split("\\s+", -1))
                    .toList();
        }
    }

    private static long sysctl(String key) throws IOException {
        Path file = Path.of("/proc/sys", key.replace('.', '/'));
        return Files.isReadable(file) ? Long.parseLong(Files.readAllLines(file).get(0)) : -1;
    }

    /** Adds it as the likely cause if the affected services lose clients. */
    private void add(ProblemReport problem, Predicate<Service> affects) {
        add(problem.explaining(bindings.stream()
                .filter(each -> affects.test(each.service()))
                .map(each -> Topic.Kind.CLIENTS_LOST.of(each.pool().name()))
                .toList()));
    }

    private void add(ProblemReport problem) {
        found.put(problem.id(), problem);
    }

    static ProblemReport problem(String id, Severity severity, String text) {
        return ProblemReport.of("forwarding-host/" + id, severity, "forwarding: " + text);
    }
}
