package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.loop.MemoryBudget;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.loop.SocketMemory;
import org.jspecify.annotations.NullMarked;

/** The metrics of the memory budget. */
@NullMarked
public final class MemoryMetrics {
    private MemoryMetrics() {}

    public static void add(Registration metrics, MemoryBudget budget) {
        metrics.gauge(
                "millrace.memory.budget.used.bytes",
                "Heap, direct and native memory that is held for clients and backends",
                Tags.empty(),
                budget,
                MemoryBudget::usedBytes);
        metrics.gauge(
                "millrace.memory.budget.limit.bytes",
                "Limit on memory held for clients and backends",
                Tags.empty(),
                budget,
                MemoryBudget::limitBytes);
        metrics.gauge(
                "millrace.memory.socket.buffers.bytes",
                "Estimated kernel memory in the buffers of TCP connections",
                Tags.empty(),
                budget.sockets(),
                SocketMemory::usedBytes);
        for (ShedKind kind : ShedKind.values()) {
            metrics.counter(
                    "millrace.memory.shed",
                    "Connections, requests and flows that were closed or refused to stay within the memory budget",
                    Tags.of("kind", Registration.label(kind)),
                    budget.shed(kind));
        }
    }
}
