package io.millrace.proxy.lab.site;

import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** What an idle node holds. The heap is measured after a full collection, which also reports leaked buffers. */
record Resources(long descriptors, long threads, long heapBytes, long directBytes, long budgetBytes) {
    /** Room for what a node sets up on first use: jars, on-demand threads, classes, pooled buffers and spare heads. */
    private static final Resources ALLOWANCE = new Resources(4, 4, 7 << 20, 5 << 20, 256 << 10);

    static Resources of(SiteNode node) throws IOException, InterruptedException {
        long pid = node.process().pid();
        // The largest classes go into the node's log, to explain a growth.
        String histogram = Shell.HOST.run(
                "\"$1\" \"$2\" GC.class_histogram | sed -n '1,30p;$p' | tee -a \"$3\"",
                Path.of(System.getProperty("java.home"), "bin", "jcmd"),
                pid,
                node.log);
        String metrics = node.call("GET", "/metrics", "").text();
        return new Resources(
                count(pid, "fd"),
                count(pid, "task"),
                lastNumber(histogram, "Total"),
                lastNumber(metrics, "millrace_buffers_bytes"),
                lastNumber(metrics, "millrace_memory_budget_used_bytes"));
    }

    /** The nodes share a base, because only the one that ordered the first certificate has loaded the ACME client. */
    Resources max(Resources other) {
        return new Resources(
                Math.max(descriptors, other.descriptors),
                Math.max(threads, other.threads),
                Math.max(heapBytes, other.heapBytes),
                Math.max(directBytes, other.directBytes),
                Math.max(budgetBytes, other.budgetBytes));
    }

    boolean isBackAt(Resources base) {
        return descriptors <= base.descriptors + ALLOWANCE.descriptors
                && threads <= base.threads + ALLOWANCE.threads
                && heapBytes <= base.heapBytes + ALLOWANCE.heapBytes
                && directBytes <= base.directBytes + ALLOWANCE.directBytes
                && budgetBytes <= base.budgetBytes + ALLOWANCE.budgetBytes;
    }

    private static long count(long pid, String directory) throws IOException {
        try (Stream<Path> entries = Files.list(Path.of("/proc/" + pid, directory))) {
            return entries.count();
        }
    }

    private static long lastNumber(String text, String linePrefix) {
        String line = text.lines()
                .filter(each -> each.startsWith(linePrefix))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + linePrefix + " in " + text));
        return (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
    }
}
