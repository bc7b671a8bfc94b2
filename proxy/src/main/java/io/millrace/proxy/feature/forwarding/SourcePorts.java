package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.report.ProblemReport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The source ports of {@code nat}, and the check for their shortage. The kernel counts dropped flows only for the whole
 * host, so the ports of each endpoint are counted when that number rises.
 *
 * <p>Threading: the thread of {@link HostWatch}.
 */
@NullMarked
final class SourcePorts {
    /** How long the port of a closed connection is kept from other clients. Linux's TIME_WAIT lasts 60 s. */
    static final long HOLD_MILLIS = 65_000;

    private static final int FIRST = 1024;
    private static final int LAST = 65535;
    private static final int COUNT = LAST - FIRST + 1;

    /** The kernel tries only about 250 ports for a flow, so it can fail long before all are taken. */
    private static final int CROWDED = COUNT / 2;

    /** Two processors can also choose the same port at once, so a few drops count only if most ports are taken. */
    private static final int FEW_DROPS = 10;

    private static final int MOST = COUNT * 3 / 4;
    private static final long SHOWN_MILLIS = 60_000;

    /** Listeners with the same protocol and address share the ports towards an endpoint. */
    private record Range(String protocol, String ip, InetSocketAddress endpoint) {}

    private record Shortage(int taken, long atMillis) {}

    private final Map<Range, Shortage> shortages = new HashMap<>();
    private long failedInserts = Long.MAX_VALUE;

    /** In nft's syntax. Without a range, Linux maps a port below 1024 only to a few hundred others. */
    static String range(Service service) {
        return address(service) + ":" + FIRST + "-" + LAST;
    }

    /** The source address, as nft needs it before a port. */
    static String address(Service service) {
        return service.ipv4() ? service.ip() : "[" + service.ip() + "]";
    }

    /** A problem for each endpoint whose ports ran out in the last minute. */
    List<ProblemReport> shortages(List<Service> services, Netlink netlink, long nowMillis) throws IOException {
        List<Service> nat =
                services.stream().filter(service -> service.mode() == Mode.NAT).toList();
        if (nat.isEmpty()) {
            return List.of();
        }
        long before = failedInserts;
        failedInserts = Conntrack.failedInserts(netlink);
        int threshold = failedInserts - before > FEW_DROPS ? CROWDED : MOST;
        if (failedInserts > before && HostProblems.trackedFlows() >= threshold) {
            countTaken(nat, netlink).forEach((range, taken) -> {
                if (taken >= threshold) {
                    shortages.put(range, new Shortage(taken, nowMillis));
                }
            });
        }
        shortages.values().removeIf(shortage -> nowMillis - shortage.atMillis() >= SHOWN_MILLIS);
        return shortages.entrySet().stream()
                .map(each -> problem(each.getKey(), each.getValue().taken()))
                .toList();
    }

    private static Map<Range, Integer> countTaken(List<Service> services, Netlink netlink) throws IOException {
        Map<Range, Integer> taken = new HashMap<>();
        for (Service service : services) {
            String ip = service.ip();
            new Conntrack(netlink, service).scan(entry -> {
                taken.merge(new Range(service.protocol(), ip, entry.flow().endpoint()), 1, Integer::sum);
                return true;
            });
        }
        return taken;
    }

    private static ProblemReport problem(Range range, int taken) {
        String endpoint = IpLiteral.textWithPort(range.endpoint());
        return HostProblems.problem(
                String.join("/", "ports", range.protocol(), range.ip(), endpoint),
                ProblemReport.Severity.CRITICAL,
                ("nat found no free %s source port on %s for endpoint %s (%s of %s taken), and dropped new flows;"
                                + " add endpoints or listener addresses, or use direct")
                        .formatted(range.protocol(), range.ip(), endpoint, taken, COUNT));
    }
}
