package io.millrace.bench.compare.forwarding;

import io.millrace.bench.compare.host.Proc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The CPU time of some processes since its creation, with the softirq work that ran on their threads. */
@NullMarked
final class CpuMeter {
    private static final long KTHREADD = 2;

    private final Map<Long, Long> startNanos = new HashMap<>();

    CpuMeter(List<Long> pids) {
        pids.forEach(pid -> startNanos.put(pid, Linux.cpuNanos(pid)));
    }

    long nanos() {
        return startNanos.entrySet().stream()
                .mapToLong(start -> Math.max(0, Linux.cpuNanos(start.getKey()) - start.getValue()))
                .sum();
    }

    /** The threads that sweep conntrack and the sets of nftables. */
    static List<Long> kernelWorkers() {
        return kernelThreads("kworker");
    }

    static List<Long> softirqThreads() {
        return kernelThreads("ksoftirqd", "rcu");
    }

    private static List<Long> kernelThreads(String... prefixes) {
        return ProcessHandle.of(KTHREADD).stream()
                .flatMap(ProcessHandle::children)
                .map(ProcessHandle::pid)
                .filter(pid -> Stream.of(prefixes).anyMatch(Proc.read("/proc/" + pid + "/comm")::startsWith))
                .toList();
    }
}
