package io.millrace.proxy.node.metrics;

import com.sun.management.OperatingSystemMXBean;
import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.loop.BufferMemory;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.stats.tally.Ledger;
import io.millrace.proxy.stats.tally.Phase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The process itself as meters, by the names that other programs have for the same.
 *
 * <p>Why nothing is asked before a meter is read: the beans of the JVM cost the start some ms.
 */
public final class ProcessMeters {

    private static final Path STATUS = Path.of("/proc/self/status");
    private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s+(\\d{1,15}) kB");

    private final Workers workers;
    private final int descriptorLimit;

    public ProcessMeters(Workers workers, int descriptorLimit) {
        this.workers = workers;
        this.descriptorLimit = descriptorLimit;
    }

    public void add(Registration meters) {
        addProcess(meters);
        addMemory(meters);
        meters.counter(
                "millrace.reports.lost",
                "Request records lost to a full queue, and so missing from route and endpoint metrics",
                Tags.empty(),
                workers.ledger(),
                Ledger::lost);
        for (Worker worker : workers.all()) {
            meters.histogram(
                    "millrace.worker.lag.seconds",
                    "Event loop lag, sampled 20 times a second, or once while the worker is idle",
                    Tags.of("worker", Integer.toString(worker.index())),
                    worker.lag(),
                    Phase.TOTAL);
        }
    }

    private void addProcess(Registration meters) {
        meters.counter(
                "process.cpu.seconds",
                "CPU time used by this process",
                Tags.empty(),
                this,
                of -> system().getProcessCpuTime() / 1e9);
        meters.gauge(
                "process.start.time.seconds",
                "Start time of this process, in seconds since the Unix epoch",
                Tags.empty(),
                this,
                of -> ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3);
        meters.gauge(
                "process.resident.memory.bytes",
                "Resident memory of this process",
                Tags.empty(),
                this,
                of -> resident());
        meters.gauge(
                "process.open.fds",
                "Open file descriptors",
                Tags.empty(),
                this,
                of -> of.descriptorLimit - Descriptors.free(of.descriptorLimit));
        meters.gauge("process.max.fds", "Limit on open file descriptors", Tags.empty(), this, of -> of.descriptorLimit);
    }

    private static OperatingSystemMXBean system() {
        return (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    }

    /** NaN where the kernel does not tell. */
    private static double resident() {
        try (Stream<String> lines = Files.lines(STATUS)) {
            return lines.map(RESIDENT::matcher)
                    .filter(Matcher::matches)
                    .mapToDouble(found -> Long.parseLong(found.group(1)) * 1024.0)
                    .findFirst()
                    .orElse(Double.NaN);
        } catch (IOException | UncheckedIOException ignored) {
            // Another kernel, or no /proc.
            return Double.NaN;
        }
    }

    private void addMemory(Registration meters) {
        Tags heap = Tags.of("area", "heap");
        String used = "JVM memory in use";
        meters.gauge(
                "jvm.memory.used.bytes",
                used,
                heap,
                this,
                of -> memory().getHeapMemoryUsage().getUsed());
        meters.gauge(
                "jvm.memory.used.bytes",
                used,
                Tags.of("area", "nonheap"),
                this,
                of -> memory().getNonHeapMemoryUsage().getUsed());
        meters.gauge(
                "jvm.memory.max.bytes",
                "Maximum heap size",
                heap,
                this,
                of -> memory().getHeapMemoryUsage().getMax());
        meters.counter(
                "jvm.gc.collections",
                "Garbage collections",
                Tags.empty(),
                this,
                of -> sum(GarbageCollectorMXBean::getCollectionCount));
        meters.counter(
                "jvm.gc.seconds",
                "Time spent in garbage collection",
                Tags.empty(),
                this,
                of -> sum(GarbageCollectorMXBean::getCollectionTime) / 1e3);
        meters.gauge(
                "millrace.buffers.bytes",
                "Off-heap memory used by connection buffers",
                Tags.empty(),
                this,
                of -> BufferMemory.usedBytes());
        meters.gauge(
                "millrace.buffers.limit.bytes",
                "Limit on off-heap memory for connection buffers",
                Tags.empty(),
                this,
                of -> BufferMemory.limitBytes());
        meters.gauge(
                "jvm.buffer.memory.used.bytes",
                "Off-heap memory used by JDK buffers, such as those of session tables and access logs",
                Tags.of("id", "direct"),
                this,
                of -> directBuffers());
    }

    /** Netty's buffers are not among them where it may make them in its own way, which is the rule. */
    private static long directBuffers() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }

    private static MemoryMXBean memory() {
        return ManagementFactory.getMemoryMXBean();
    }

    private static double sum(ToLongFunction<GarbageCollectorMXBean> value) {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(value)
                .sum();
    }
}
