package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Proc;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The CPUs of the proxy, and those of the load generator and the backend. Each program has a worker on each of its CPUs. */
@NullMarked
record Cores(List<Integer> proxy, List<Integer> load) {
    /** Gives the proxy the first CPUs, and the load up to twice as many of the rest. If none are left, both share all. */
    static Cores divide(List<Integer> allowed, int workers) {
        List<Integer> rest = allowed.subList(workers, Math.min(allowed.size(), 3 * workers));
        return new Cores(allowed.subList(0, workers), rest.isEmpty() ? allowed : rest);
    }

    /** The CPUs that this process may use. */
    static List<Integer> allowed() {
        return parse(Proc.read("/proc/self/status").replaceFirst("(?s).*Cpus_allowed_list:\\s*(\\S+).*", "$1"));
    }

    /** Reads a list such as {@code 0-3,8}. */
    static List<Integer> parse(String list) {
        return Arrays.stream(list.split(",", -1))
                .map(range -> range.split("-", -1))
                .flatMap(ends -> IntStream.rangeClosed(
                                Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))
                        .boxed())
                .toList();
    }
}
