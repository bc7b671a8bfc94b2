package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.Disconnectable;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The relays of one worker that have flows, including those of removed listeners. Threading: that worker. */
@NullMarked
final class WorkerFlows implements Disconnectable, AutoCloseable {

    final Set<UdpRelay> relays = new HashSet<>();

    static WorkerFlows of(Worker worker) {
        return worker.shared(WorkerFlows.class, _ -> new WorkerFlows());
    }

    @Override
    public int disconnect(ConnectionFilter filter) {
        return relays.stream().mapToInt(relay -> relay.disconnect(filter)).sum();
    }

    @Override
    public void close() {
        relays.clear();
    }
}
