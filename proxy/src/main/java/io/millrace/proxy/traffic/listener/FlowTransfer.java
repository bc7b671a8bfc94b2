package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MovableUdpSocket;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.traffic.l4.udp.MovedFlow;
import io.millrace.proxy.traffic.l4.udp.PortFlows;
import io.netty.util.concurrent.Future;
import java.io.DataInput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Moves the flows of UDP listeners to a successor. Their backend sockets are copied while the old process still serves, so
 * the pause carries only the flows' state and the sockets that are newer. A flow goes to the worker that has taken over the
 * listening socket on which its client's datagrams arrive.
 *
 * <p>Threading: one thread at a time, no worker.
 */
@NullMarked
public final class FlowTransfer {

    /** A message with the old process's number for each descriptor. A number that comes again has been reused. */
    private static final TransferMessage.Kind SOCKETS = new TransferMessage.Kind("udp-flow-sockets");

    /** The key of a bound address, the index of its door, and flows. */
    private static final TransferMessage.Kind FLOWS = new TransferMessage.Kind("udp-flows");

    /** Small enough that the successor's workers take over one message while the next is on its way. */
    private static final int PER_MESSAGE = 512;

    private final Workers workers;
    private final Supplier<List<BoundSocket>> sockets;

    /** In a successor: the descriptors that no flow has claimed yet, by the old process's number. */
    private final Map<Integer, Integer> unclaimed = new HashMap<>();

    public FlowTransfer(Workers workers, Supplier<List<BoundSocket>> sockets, Inheritance inheritance) {
        this.workers = workers;
        this.sockets = sockets;
        if (inheritance.waiting()) {
            inheritance.onceServing(this::resume);
            inheritance.onceReleased(this::close);
        }
    }

    public void copy(List<BoundSocket> moving, TransferSink successor) throws IOException {
        sendSockets(doors(moving), true, successor);
    }

    private static List<DatagramDoor> doors(List<BoundSocket> sockets) {
        return sockets.stream()
                .flatMap(socket -> socket.datagramDoors().stream())
                .toList();
    }

    /** For one task on each worker, because a port range has thousands of doors. */
    private static Map<Worker, List<DatagramDoor>> byWorker(List<DatagramDoor> doors) {
        return doors.stream().collect(Collectors.groupingBy(DatagramDoor::worker));
    }

    private static <T> Map<DatagramDoor, T> ask(List<DatagramDoor> doors, Function<PortFlows, T> question) {
        Map<DatagramDoor, T> results = new ConcurrentHashMap<>();
        byWorker(doors).entrySet().stream()
                .map(own -> own.getKey()
                        .submit(() -> own.getValue().forEach(door -> results.put(door, question.apply(door.flows())))))
                .toList()
                .forEach(Future::syncUninterruptibly);
        return results;
    }

    private static void sendSockets(List<DatagramDoor> doors, boolean alsoShared, TransferSink successor)
            throws IOException {
        Map<DatagramDoor, List<MovableUdpSocket>> pinned = ask(doors, flows -> flows.pin(alsoShared));
        try {
            for (List<MovableUdpSocket> some :
                    batches(pinned.values().stream().flatMap(List::stream).toList())) {
                List<Integer> numbers =
                        some.stream().map(MovableUdpSocket::descriptor).toList();
                successor.send(TransferMessage.of(SOCKETS, numbers, out -> {
                    for (int number : numbers) {
                        out.writeInt(number);
                    }
                }));
            }
        } finally {
            pinned.values().removeIf(List::isEmpty);
            pinned.forEach((door, own) -> door.worker().execute(() -> own.forEach(MovableUdpSocket::unpin)));
        }
    }

    /** Call it once the listening sockets have paused. */
    public void pause(List<BoundSocket> moving, TransferSink successor) throws IOException {
        List<DatagramDoor> all = doors(moving);
        Map<DatagramDoor, List<MovedFlow>> paused = ask(all, PortFlows::pause);
        sendSockets(all, false, successor);
        for (BoundSocket socket : moving) {
            List<DatagramDoor> doors = socket.datagramDoors();
            for (int index = 0; index < doors.size(); index++) {
                for (List<MovedFlow> some : batches(paused.getOrDefault(doors.get(index), List.of()))) {
                    successor.send(flowsMessage(socket.key(), index, some));
                }
            }
        }
    }

    private static TransferMessage flowsMessage(String key, int door, List<MovedFlow> flows) {
        return TransferMessage.of(FLOWS, out -> {
            out.writeUTF(key);
            out.writeInt(door);
            out.writeInt(flows.size());
            for (MovedFlow flow : flows) {
                flow.write(out);
            }
        });
    }

    /** Lets the paused flows go on: in the old process after a failure, and in the successor when it serves. */
    public void resume() {
        byWorker(doors(sockets.get()))
                .forEach((worker, own) ->
                        worker.execute(() -> own.forEach(door -> door.flows().resume())));
    }

    /** As {@link UpgradePart#receive}. */
    public boolean receive(TransferMessage message, Map<String, BoundSocket> byKey) throws IOException {
        if (message.kind().equals(SOCKETS)) {
            receiveSockets(message);
        } else if (message.kind().equals(FLOWS)) {
            receiveFlows(message.body(), byKey);
        } else {
            return false;
        }
        return true;
    }

    private void receiveSockets(TransferMessage message) throws IOException {
        DataInput body = message.body();
        for (int descriptor : message.takeDescriptors()) {
            Integer stale = unclaimed.put(body.readInt(), descriptor);
            if (stale != null) {
                TransferMessage.close(stale);
            }
        }
    }

    private void receiveFlows(DataInput body, Map<String, BoundSocket> byKey) throws IOException {
        String key = body.readUTF();
        int index = body.readInt();
        DatagramDoor door = Stream.ofNullable(byKey.get(key))
                .flatMap(socket -> socket.datagramDoors().stream().skip(index))
                .findFirst()
                .orElseThrow(() -> new IOException("no such listening socket: " + key));
        List<MovedFlow> flows = new ArrayList<>();
        List<Integer> descriptors = new ArrayList<>();
        for (int left = body.readInt(); left > 0; left--) {
            MovedFlow flow = MovedFlow.read(body);
            Integer descriptor = unclaimed.remove(flow.socket());
            if (descriptor != null) {
                flows.add(flow);
                descriptors.add(descriptor);
            }
        }
        // The worker runs this before it reads the first datagram.
        door.worker().execute(() -> door.flows().adopt(flows, descriptors, workers.count()));
    }

    /** Closes the sockets of flows that ended between the copy and the pause. */
    public void close() {
        unclaimed.values().forEach(TransferMessage::close);
        unclaimed.clear();
    }

    private static <T> List<List<T>> batches(List<T> all) {
        List<List<T>> batches = new ArrayList<>();
        for (int from = 0; from < all.size(); from += PER_MESSAGE) {
            batches.add(all.subList(from, Math.min(all.size(), from + PER_MESSAGE)));
        }
        return batches;
    }
}
