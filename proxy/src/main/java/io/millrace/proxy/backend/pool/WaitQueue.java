package io.millrace.proxy.backend.pool;

import io.millrace.proxy.config.Priority;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The waiters of a pool: a {@link WaitingLine} for each priority, for those that take any endpoint and for each endpoint that
 * sticky clients wait for.
 *
 * <p>Threading: under the monitor of its {@link EndpointLimiter}; any thread may read the size.
 */
@NullMarked
final class WaitQueue {

    private static final List<Priority> HIGHEST_FIRST = List.of(Priority.values());

    /** Empty until a client asks for its line, since most pools never queue. */
    private List<WaitingLine> unpinned = List.of();

    private final Map<InetSocketAddress, List<WaitingLine>> pinned = new HashMap<>();
    private final AtomicInteger size = new AtomicInteger();

    private static List<WaitingLine> newLines() {
        return HIGHEST_FIRST.stream().map(priority -> new WaitingLine()).toList();
    }

    int size() {
        return size.get();
    }

    /** The lines of those that take any endpoint, the highest priority first. */
    List<WaitingLine> unpinned() {
        return unpinned;
    }

    WaitingLine lineOf(EndpointSlot slot) {
        if (unpinned.isEmpty()) {
            unpinned = newLines();
        }
        List<WaitingLine> lines = slot.pinnedTo == null
                ? unpinned
                : pinned.computeIfAbsent(slot.pinnedTo.address(), address -> newLines());
        return lines.get(HIGHEST_FIRST.indexOf(slot.priority));
    }

    void add(EndpointSlot slot, long nowNanos) {
        size.incrementAndGet();
        lineOf(slot).add(slot, nowNanos);
    }

    void remove(EndpointSlot slot) {
        size.decrementAndGet();
        lineOf(slot).remove(slot);
    }

    /** Forgets the endpoints without waiters, and returns the others. */
    List<InetSocketAddress> retainAwaited() {
        pinned.values().removeIf(lines -> first(lines) == null);
        return List.copyOf(pinned.keySet());
    }

    List<EndpointSlot> allPinned() {
        return pinned.values().stream()
                .flatMap(List::stream)
                .flatMap(line -> line.waiters().stream())
                .toList();
    }

    /** Oldest first. */
    List<EndpointSlot> all() {
        return Stream.concat(unpinned.stream().flatMap(line -> line.waiters().stream()), allPinned().stream())
                .sorted(Comparator.comparingLong(slot -> slot.sequence))
                .toList();
    }

    @Nullable
    EndpointSlot firstFor(InetSocketAddress address) {
        return first(pinned.getOrDefault(address, List.of()));
    }

    /** Whether a waiter for one endpoint goes before all that take any. */
    boolean precedesUnpinned(EndpointSlot slot) {
        EndpointSlot rival = first(unpinned);
        if (rival == null || rival.priority != slot.priority) {
            return rival == null || slot.priority.compareTo(rival.priority) < 0;
        }
        boolean newestFirst = lineOf(slot).standing() || lineOf(rival).standing();
        return newestFirst == (slot.sequence > rival.sequence);
    }

    /** The waiter that makes room in a full queue: the oldest of a lower priority, or of the newcomer's own line if that stands. */
    @Nullable
    EndpointSlot displacedBy(EndpointSlot newcomer) {
        for (int priority = unpinned.size() - 1; priority > HIGHEST_FIRST.indexOf(newcomer.priority); priority--) {
            EndpointSlot found = unpinned.get(priority).oldest();
            Iterator<List<WaitingLine>> others = pinned.values().iterator();
            while (found == null && others.hasNext()) {
                found = others.next().get(priority).oldest();
            }
            if (found != null) {
                return found;
            }
        }
        return lineOf(newcomer).standing() ? lineOf(newcomer).oldest() : null;
    }

    private static @Nullable EndpointSlot first(List<WaitingLine> lines) {
        for (WaitingLine line : lines) {
            if (line.first() != null) {
                return line.first();
            }
        }
        return null;
    }
}
