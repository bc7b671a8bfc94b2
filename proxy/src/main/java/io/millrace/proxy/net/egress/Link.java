package io.millrace.proxy.net.egress;

import io.millrace.proxy.config.LinkConfig;
import io.millrace.proxy.net.socket.ByteCounts;
import io.millrace.proxy.net.socket.SocketBinding;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A configured link with its counters. A reload keeps the object as long as the name stays. Threading: any thread. */
@NullMarked
public final class Link {
    private final int workers;

    /** The counts of each worker, for each list of links that a zone has named this link in. */
    private final Map<List<String>, List<ByteCounts>> bytesByVia = new ConcurrentHashMap<>();

    private final LongAdder connections = new LongAdder();
    private final LongAdder connects = new LongAdder();
    private final LongAdder connectFailures = new LongAdder();
    private volatile LinkConfig config;

    Link(LinkConfig config, int workers) {
        this.config = config;
        this.workers = workers;
    }

    public String name() {
        return config.name();
    }

    public LinkConfig config() {
        return config;
    }

    void configure(LinkConfig next) {
        config = next;
    }

    /** One binding for each source address that can reach {@code destination}; empty if the address family differs. */
    public List<SocketBinding> bindings(InetAddress destination) {
        LinkConfig current = config;
        return current.sources().isEmpty()
                ? List.of(binding(current, null))
                : current.sourcesFor(destination).stream()
                        .map(source -> binding(current, source))
                        .toList();
    }

    private static SocketBinding binding(LinkConfig link, @Nullable InetAddress source) {
        LinkConfig.Setting<String> device = link.device();
        LinkConfig.Setting<Integer> mark = link.mark();
        return new SocketBinding(source, device == null ? null : device.value(), mark == null ? 0 : mark.value());
    }

    /** The counts for the zones whose links are {@code via}, by worker. Each worker adds only to its own. */
    List<ByteCounts> bytes(List<String> via) {
        return bytesByVia.computeIfAbsent(
                via, unused -> Stream.generate(ByteCounts::new).limit(workers).toList());
    }

    /** Each list of a zone's links, primary ones first, that has included this link. */
    public Set<List<String>> vias() {
        return Set.copyOf(bytesByVia.keySet());
    }

    /** TCP and UDP payload, with TLS records and without probes. */
    public long sentBytes() {
        return bytesByVia.keySet().stream().mapToLong(this::sentBytes).sum();
    }

    /** The part of the zones whose links are {@code via}. */
    public long sentBytes(List<String> via) {
        return bytes(via).stream().mapToLong(ByteCounts::sent).sum();
    }

    public long receivedBytes() {
        return bytesByVia.keySet().stream().mapToLong(this::receivedBytes).sum();
    }

    public long receivedBytes(List<String> via) {
        return bytes(via).stream().mapToLong(ByteCounts::received).sum();
    }

    /** Open TCP connections and UDP flows, including connects in progress. */
    public LongAdder connections() {
        return connections;
    }

    /** Connect attempts and new UDP flows. */
    public LongAdder connects() {
        return connects;
    }

    /** Connects that failed or stalled here and then succeeded over another link. */
    public LongAdder connectFailures() {
        return connectFailures;
    }

    @Override
    public String toString() {
        return name();
    }
}
