package io.millrace.proxy.backend.name;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The last addresses of host names, for a configuration that returns while DNS is down. Threading: any thread. */
@NullMarked
final class RecentAddresses {
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(15);
    private static final int MAX_NAMES = 2 * Expansion.MAX_ENDPOINTS;

    private record LastUse(List<InetAddress> addresses, long atNanos) {}

    /** Oldest first. */
    private final Map<String, LastUse> byName = new LinkedHashMap<>();

    synchronized void add(String name, List<InetAddress> addresses, long nowNanos) {
        byName.remove(name);
        byName.put(name, new LastUse(addresses, nowNanos));
        if (byName.size() > MAX_NAMES) {
            byName.remove(byName.keySet().iterator().next());
        }
    }

    synchronized Map<String, List<InetAddress>> all(long nowNanos) {
        byName.values().removeIf(use -> nowNanos - use.atNanos() > KEPT_NANOS);
        return byName.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, each -> each.getValue().addresses()));
    }
}
