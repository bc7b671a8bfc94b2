package io.millrace.bench.cluster;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads connections from the kernels of a site, without asking Millrace. Each is "CLIENT-PORT to ADDRESS:PORT". */
final class KernelFlows {
    private static final String DUMP = """
            cat /proc/net/nf_conntrack
            for table in $(nft list tables | grep -o 'millrace_v1_direct.*'); do
                for map in %s; do nft list map ip $table $map | tr -d '\\n'; echo; done
            done
            """;

    private static final Pattern CONNTRACK =
            Pattern.compile(" (\\w+) src=\\S+ dst=(\\S+) sport=(\\d+) dport=(\\d+) .* mark=[1-9]");
    private static final Pattern TABLE = Pattern.compile("direct_tcp_([\\d.]+)_(\\d+) (.*)");

    /** A key ends with the two bytes of the client's port. */
    private static final Pattern ELEMENT = Pattern.compile("(\\w+) \\. (\\w+) (timeout|expires) ");

    private static final Pattern SOCKET = Pattern.compile(":(\\d+) +(\\S+:\\d+)");

    private KernelFlows() {}

    /** The established connections of a client's host. */
    static Set<String> ofClients(LabSite site, int host) {
        return SOCKET.matcher(site.shell(host, "ss -Htn state established")
                        .replace("[::ffff:", "")
                        .replace("]", ""))
                .results()
                .map(socket -> socket.group(1) + " to " + socket.group(2))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    static Set<String> open(LabSite site, int host) {
        return parse(site.shell(host, DUMP.formatted("flows")), "ESTABLISHED");
    }

    /** The open flows just after {@code /ready} first passes. One script does both, to keep the gap short. */
    static Set<String> openOnceReady(LabSite site, int host) {
        String wait = "timeout %d sh -c 'until curl -sf --noproxy \\* -o /dev/null %s/ready; do sleep 0.05; done'\n"
                .formatted(LabSite.PATIENCE.toSeconds(), LabSite.ADMIN);
        return parse(site.shell(host, wait + DUMP.formatted("flows")), "ESTABLISHED");
    }

    /** Includes handshakes and closed connections. */
    static Set<String> all(LabSite site, int host) {
        return parse(site.shell(host, DUMP.formatted("opening flows closing")), ".*");
    }

    /** Waits until the open flows of these nodes are exactly the clients' connections. */
    static void awaitCopies(LabSite site, int clients, List<Integer> nodes) {
        for (int host : nodes) {
            ProgramLab.await(
                    () -> open(site, host).equals(ofClients(site, clients)),
                    () -> "node %d has %s, and the clients %s\n%s"
                            .formatted(host, open(site, host), ofClients(site, clients), site.logs()));
        }
    }

    private static Set<String> parse(String dump, String states) {
        Set<String> flows = new TreeSet<>();
        CONNTRACK
                .matcher(dump)
                .results()
                .filter(entry -> entry.group(1).matches(states))
                .forEach(entry -> flows.add(entry.group(3) + " to " + entry.group(2) + ":" + entry.group(4)));
        for (Matcher table = TABLE.matcher(dump); table.find(); ) {
            for (Matcher key = ELEMENT.matcher(table.group(3)); key.find(); ) {
                int port = Integer.decode(key.group(1)) * 256 + Integer.decode(key.group(2));
                flows.add(port + " to " + table.group(1) + ":" + table.group(2));
            }
        }
        return flows;
    }
}
