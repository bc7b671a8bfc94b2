package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.EndpointUser;
import io.millrace.proxy.net.loop.ConnectionOrder;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.Disconnectable;
import io.millrace.proxy.traffic.tap.ClientCounter;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The relays of one worker that have flows, including those of removed listeners. Threading: that worker. */
@NullMarked
public final class WorkerFlows implements Disconnectable, EndpointUser, ClientCounter.Source, AutoCloseable {

    final Set<UdpRelay> relays = new HashSet<>();

    private WorkerFlows() {}

    static WorkerFlows of(Worker worker) {
        return worker.shared(WorkerFlows.class, _ -> new WorkerFlows());
    }

    /**
     * Each worker's first {@code most} flows in an order. A worker that stands still for a second is left out.
     * Threading: any thread but a worker.
     */
    public static Stream<ConnectionStatus> first(
            Workers workers, ConnectionFilter filter, ConnectionOrder order, int most) {
        return workers.all().stream()
                .flatMap(worker ->
                        CompletableFuture.supplyAsync(() -> of(worker).first(filter, order, most), worker::execute)
                                .completeOnTimeout(List.of(), 1, TimeUnit.SECONDS)
                                .join()
                                .stream());
    }

    private List<ConnectionStatus> first(ConnectionFilter filter, ConnectionOrder order, int most) {
        PriorityQueue<UdpFlow> best = new PriorityQueue<>(
                Comparator.comparingLong(flow -> order == ConnectionOrder.AGE ? -flow.begunNanos() : flow.bytes()));
        for (UdpRelay relay : relays) {
            for (UdpFlow flow : relay.flows(each -> each.matches(filter))) {
                best.add(flow);
                if (best.size() > most) {
                    best.remove();
                }
            }
        }
        return best.stream().map(UdpFlow::listed).toList();
    }

    @Override
    public int disconnect(ConnectionFilter filter) {
        return relays.stream()
                .mapToInt(relay -> relay.end(FlowEnd.DISCONNECTED, flow -> flow.matches(filter)))
                .sum();
    }

    @Override
    public void disconnectFrom(Predicate<Endpoint> leave, boolean down) {
        FlowEnd reason = down ? FlowEnd.ENDPOINT_LOST : FlowEnd.DISCONNECTED;
        relays.forEach(relay -> relay.end(reason, flow -> leave.test(flow.endpoint())));
    }

    @Override
    public void visitOpen(ClientCounter.Visitor visitor) {
        relays.forEach(relay -> relay.visitOpen(visitor));
    }

    @Override
    public void close() {
        relays.clear();
    }
}
