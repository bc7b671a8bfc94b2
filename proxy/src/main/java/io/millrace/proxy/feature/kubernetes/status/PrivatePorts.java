package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the ports of the pods behind the Services of Gateways. A freed port is the last to be chosen again, because a
 * kube-proxy or a replica that lags may still use it for its old Gateway. Threading: any thread.
 */
@NullMarked
final class PrivatePorts {

    /** Those that this process has seen in use, least recently first. */
    private final Set<Integer> used = new LinkedHashSet<>();

    synchronized void markUsed(int port) {
        if (port >= GatewayService.FIRST_PORT) {
            used.remove(port);
            used.add(port);
        }
    }

    /** Adds a port to {@code taken} and returns it. The seed keeps a new process from repeating the choices of an old one. */
    synchronized int take(Set<Integer> taken, int seed) throws IOException {
        int count = GatewayService.LAST_PORT - GatewayService.FIRST_PORT + 1;
        Stream<Integer> unused = IntStream.range(0, count)
                .mapToObj(step -> GatewayService.FIRST_PORT + Math.floorMod((long) seed + step, count))
                .filter(each -> !used.contains(each));
        int port = Stream.concat(unused, used.stream())
                .filter(each -> !taken.contains(each))
                .findFirst()
                .orElseThrow(() -> new IOException("all private ports are in use"));
        taken.add(port);
        return port;
    }
}
