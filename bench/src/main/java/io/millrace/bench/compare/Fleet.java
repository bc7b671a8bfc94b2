package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.Template;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Proc;
import io.millrace.bench.compare.recovery.Situation;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Many endpoints, each on a loopback address of its own and with the name of a site. One nginx serves them all. */
@NullMarked
public record Fleet(int size) {
    static final Fleet CHECKED = new Fleet(4000);
    static final Fleet SITES = new Fleet(1000);
    private static final int PER_BLOCK = 250;
    private static final Pattern STATUS = Pattern.compile("accepts handled requests\\s+(\\d+) \\d+ (\\d+)");

    /** The connections and HTTP requests that have reached the endpoints. */
    record Arrivals(long connections, long requests) {
        /** Without the request that read these counts. */
        Arrivals since(Arrivals earlier) {
            return new Arrivals(connections - earlier.connections - 1, requests - earlier.requests - 1);
        }
    }

    static Fleet of(Door.Group group) {
        return switch (group) {
            case TCP_CHECKS, HTTP_CHECKS -> CHECKED;
            case SITES -> SITES;
            case RECOVERY, RECOVERY_TUNED -> new Fleet(Situation.THRASHING.pools());
            case MINIMAL, PRODUCTION, CONTENT, HTTP3, GOODPUT, GOODPUT_TUNED -> new Fleet(0);
        };
    }

    static String address(int index) {
        return "127.1." + index / PER_BLOCK + "." + (1 + index % PER_BLOCK);
    }

    static String host(int index) {
        return "site" + index + ".example.com";
    }

    public List<String> hosts() {
        return IntStream.range(0, size).mapToObj(Fleet::host).toList();
    }

    /** The words of a template that differ from endpoint to endpoint. */
    public List<Map<String, String>> words() {
        return IntStream.range(0, size)
                .mapToObj(index -> Map.of(
                        "N", Integer.toString(index),
                        "ADDRESS", address(index),
                        "HOST", host(index),
                        "IF_NEW_BLOCK", Template.onlyIf(index % PER_BLOCK == 0)))
                .toList();
    }

    static Arrivals arrivals(Server backend) {
        String url = "http://127.0.0.1:" + backend.port(Door.HTTP) + "/";
        String status = Commands.output(30, List.of("curl", "-qsS", "--noproxy", "*", url));
        return arrivals(status, Proc.read("/proc/net/netstat"));
    }

    /**
     * Reads nginx's status page and the kernel's counters. HAProxy ends a TCP check with a reset in place of the last ACK
     * of the handshake, so nginx never accepts it. The kernel counts those resets for the whole network namespace.
     */
    static Arrivals arrivals(String status, String netstat) {
        Matcher counts = STATUS.matcher(status);
        if (!counts.find()) {
            throw new CannotCompare("the backend sent no status page:\n" + status);
        }
        List<List<String>> table = netstat.lines()
                .filter(line -> line.startsWith("TcpExt:"))
                .map(line -> List.of(line.split(" ")))
                .toList();
        long resets = Long.parseLong(table.get(1).get(table.get(0).indexOf("EmbryonicRsts")));
        return new Arrivals(Long.parseLong(counts.group(1)) + resets, Long.parseLong(counts.group(2)));
    }
}
