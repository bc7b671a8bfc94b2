package io.millrace.proxy.net.transfer;

import io.millrace.healthcheck.probe.UnixAddress;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The listening sockets that a predecessor has offered, by key. A key names the protocol and the configured address.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
public final class InheritedSockets {

    static final TransferMessage.Kind KIND = new TransferMessage.Kind("listening-socket");

    /** @param groups one message for each worker's or thread's sockets; empty once they are taken */
    private record Offer(String key, boolean datagrams, InetSocketAddress bound, List<TransferMessage> groups) {}

    private final Map<String, Offer> offers = new HashMap<>();
    private final Map<Integer, List<Offer>> byPort = new HashMap<>();

    InheritedSockets(List<TransferMessage> messages) {
        for (TransferMessage message : messages) {
            try {
                DataInput body = message.body();
                String key = body.readUTF();
                Offer offer = new Offer(key, body.readBoolean(), readAddress(body), new ArrayList<>());
                offers.computeIfAbsent(key, unused -> offer).groups().add(message);
            } catch (IOException e) {
                throw new UncheckedIOException("a listening socket of the predecessor has no valid address", e);
            }
        }
        byPort.putAll(offers.values().stream()
                .collect(Collectors.groupingBy(offer -> offer.bound().getPort())));
    }

    /** How many file descriptors are not taken yet. */
    public synchronized int descriptors() {
        return offers.values().stream()
                .flatMap(offer -> offer.groups().stream())
                .mapToInt(message -> message.descriptors().size())
                .sum();
    }

    /** Later releases must form the same key. */
    public static String key(String protocol, InetSocketAddress configured) {
        if (UnixAddress.isUnix(configured)) {
            return configured.getHostString();
        }
        return protocol + " " + configured.getAddress().getHostAddress() + " " + configured.getPort();
    }

    /** The message for one worker's sockets on an address. */
    public static TransferMessage offer(
            String key, boolean datagrams, InetSocketAddress bound, List<Integer> descriptors) {
        return TransferMessage.of(KIND, descriptors, out -> {
            out.writeUTF(key);
            out.writeBoolean(datagrams);
            writeAddress(out, bound);
        });
    }

    public static void writeAddress(DataOutput out, InetSocketAddress address) throws IOException {
        byte[] bytes = address.getAddress().getAddress();
        out.writeByte(bytes.length);
        out.write(bytes);
        out.writeInt(address.getAddress() instanceof Inet6Address ipv6 ? ipv6.getScopeId() : 0);
        out.writeShort(address.getPort());
    }

    public static InetSocketAddress readAddress(DataInput in) throws IOException {
        byte[] bytes = new byte[in.readUnsignedByte()];
        in.readFully(bytes);
        int scope = in.readInt();
        InetAddress address =
                scope == 0 ? InetAddress.getByAddress(bytes) : Inet6Address.getByAddress(null, bytes, scope);
        return new InetSocketAddress(address, in.readUnsignedShort());
    }

    /** The address that the sockets of {@code key} are bound to; null if there are none. */
    public synchronized @Nullable InetSocketAddress bound(String key) {
        Offer offer = offers.get(key);
        return offer == null ? null : offer.bound();
    }

    /** Makes the caller the owner of the descriptors of {@code key}, in the groups and order in which they were sent. */
    public synchronized List<List<Integer>> take(String key) {
        Offer offer = offers.get(key);
        List<List<Integer>> taken = new ArrayList<>();
        if (offer != null) {
            offer.groups().forEach(message -> taken.add(message.takeDescriptors()));
            offer.groups().clear();
        }
        return taken;
    }

    /** The listeners' TCP sockets that are not taken yet and share clients with {@code address}, by key. */
    public synchronized Map<String, InetSocketAddress> untakenAt(InetSocketAddress address) {
        Map<String, InetSocketAddress> found = new HashMap<>();
        onPortOf(address).forEach(offer -> {
            if (offer.key().startsWith("tcp ") && !offer.groups().isEmpty() && overlap(offer.bound(), address)) {
                found.put(offer.key(), offer.bound());
            }
        });
        return found;
    }

    /** Whether sockets on these IP addresses could accept the same client. */
    public static boolean overlap(InetSocketAddress one, InetSocketAddress other) {
        return !UnixAddress.isUnix(one) && !UnixAddress.isUnix(other) && (includes(one, other) || includes(other, one));
    }

    /** Whether a probe for other programs on {@code address} would find the predecessor. */
    public synchronized boolean overlaps(boolean datagrams, InetSocketAddress address) {
        return offered(datagrams, address).anyMatch(bound -> includes(bound, address) || includes(address, bound));
    }

    /**
     * Whether a new socket on {@code address} would take clients away from the predecessor. It must then not be bound
     * before this node serves. No other program can hold such an address.
     */
    public synchronized boolean covers(boolean datagrams, InetSocketAddress address) {
        return offered(datagrams, address).anyMatch(bound -> includes(bound, address));
    }

    private Stream<InetSocketAddress> offered(boolean datagrams, InetSocketAddress address) {
        return onPortOf(address).filter(offer -> offer.datagrams() == datagrams).map(Offer::bound);
    }

    private Stream<Offer> onPortOf(InetSocketAddress address) {
        return byPort.getOrDefault(address.getPort(), List.of()).stream();
    }

    /** Whether a socket on the IP address {@code wide} accepts the clients of {@code narrow}. [::] includes IPv4. */
    public static boolean includes(InetSocketAddress wide, InetSocketAddress narrow) {
        InetAddress host = wide.getAddress();
        boolean wildcard = host.isAnyLocalAddress()
                && (host instanceof Inet6Address || narrow.getAddress() instanceof Inet4Address);
        return wide.getPort() == narrow.getPort() && (wildcard || host.equals(narrow.getAddress()));
    }

    /** Closes the descriptors that were not taken, and forgets the predecessor. */
    synchronized void discard() {
        offers.values().forEach(offer -> offer.groups().forEach(TransferMessage::discard));
        offers.clear();
        byPort.clear();
    }
}
