package io.millrace.proxy.config;

import io.millrace.healthcheck.link.QualityLimits;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.proxy.config.schema.Origin;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A way out of this machine. A link without source, interface and mark follows the default routes.
 *
 * @param sources empty if the kernel chooses the source address
 * @param device the network interface that sockets are bound to
 * @param mark the firewall mark, as an unsigned number
 * @param bitsPerSecond the capacity in each direction; 0 if it is not configured
 * @param healthCheck the link's own check, not yet bound to the link
 * @param limits apply to that check
 */
@NullMarked
public record LinkConfig(
        String name,
        List<Setting<InetAddress>> sources,
        @Nullable Setting<String> device,
        @Nullable Setting<Integer> mark,
        long bitsPerSecond,
        Duration holdDown,
        @Nullable Check healthCheck,
        QualityLimits limits) {

    /** A value that this machine may reject at start, with its place in the file. */
    public record Setting<T>(T value, Origin origin) {}

    public LinkConfig {
        sources = List.copyOf(sources);
    }

    /** The source addresses of the family of {@code destination}. */
    public List<InetAddress> sourcesFor(InetAddress destination) {
        return sources.stream()
                .map(Setting::value)
                .filter(source -> source.getClass() == destination.getClass())
                .toList();
    }

    /** False if the link has source addresses, but none of the family of {@code destination}. */
    public boolean reaches(InetAddress destination) {
        return sources.isEmpty() || !sourcesFor(destination).isEmpty();
    }
}
