package io.millrace.bench.compare.forwarding;

import io.millrace.bench.compare.host.Proc;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The part of the machine's busy time that belongs to a study, and the processes that took the rest. */
@NullMarked
record Accounting(double busySeconds, double ownSeconds, Map<String, Double> otherSeconds) {
    private static final int MIN_OWN_PERCENT = 90;
    private static final int NAMED_PROCESSES = 3;

    /** Returns a supplier of the account from now on. Kernel workers that start later count too. */
    static Supplier<Accounting> start(List<Long> contenders) {
        Map<Long, Long> startNanos = nanosByProcess();
        double startSeconds = Proc.machineSeconds();
        return () -> {
            Map<Long, Long> endNanos = nanosByProcess();
            double busySeconds = Proc.machineSeconds() - startSeconds;
            List<Long> own = new ArrayList<>(contenders);
            own.add(ProcessHandle.current().pid());
            own.addAll(CpuMeter.softirqThreads());
            own.addAll(CpuMeter.kernelWorkers());
            double ownSeconds = 0;
            Map<String, Double> others = new HashMap<>();
            for (Map.Entry<Long, Long> end : endNanos.entrySet()) {
                long pid = end.getKey();
                double seconds = Math.max(0, end.getValue() - startNanos.getOrDefault(pid, 0L)) / 1e9;
                if (own.contains(pid)) {
                    ownSeconds += seconds;
                } else {
                    others.merge(Proc.read("/proc/" + pid + "/comm").strip(), seconds, Double::sum);
                }
            }
            return new Accounting(busySeconds, ownSeconds, others);
        };
    }

    private static Map<Long, Long> nanosByProcess() {
        return ProcessHandle.allProcesses()
                .collect(Collectors.toMap(ProcessHandle::pid, process -> Linux.cpuNanos(process.pid())));
    }

    String text() {
        double others =
                otherSeconds.values().stream().mapToDouble(Double::doubleValue).sum();
        String largest = otherSeconds.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(NAMED_PROCESSES)
                .map(process -> process.getKey() + " " + share(process.getValue()))
                .collect(Collectors.joining(", "));
        return "The study accounts for " + share(ownSeconds) + " of the machine's CPU time"
                + (100 * ownSeconds < MIN_OWN_PERCENT * busySeconds ? ", so it is not valid" : "")
                + ".\nOther processes: " + share(others) + " (" + largest + ")."
                + "\nInterrupts, ended processes and sampling error: " + share(busySeconds - ownSeconds - others) + ".";
    }

    private String share(double seconds) {
        return String.format(Locale.ROOT, "%.1f %%", 100 * seconds / busySeconds);
    }
}
