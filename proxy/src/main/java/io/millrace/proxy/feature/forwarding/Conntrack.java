package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.value.IpLiteral;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The conntrack entries of one {@code nat} service. It changes only what it has read. */
@NullMarked
final class Conntrack {
    private static final int NEW = 0x100;
    private static final int GET = 0x101;
    private static final int DELETE = 0x102;
    private static final int GET_CPU_STATISTICS = 0x104;

    // Attribute types from linux/netfilter/nfnetlink_conntrack.h.
    private static final int ORIGINAL = 1;
    private static final int REPLY = 2;
    private static final int STATUS = 3;
    private static final int PROTOCOL_INFO = 4;
    private static final int SOURCE_NAT = 6;
    private static final int TIMEOUT = 7;
    private static final int MARK = 8;
    private static final int DESTINATION_NAT = 13;
    private static final int MARK_MASK = 21;
    private static final int STATUS_MASK = 26;
    private static final int ADDRESSES = 1;
    private static final int TRANSPORT = 2;
    private static final int PROTOCOL = 1;
    private static final int SOURCE_PORT = 2;
    private static final int DESTINATION_PORT = 3;
    private static final int NAT_PORTS = 3;
    private static final int MIN_PORT = 1;
    private static final int MAX_PORT = 2;
    private static final int TCP = 1;
    private static final int TCP_STATE = 1;
    private static final int TCP_FLAGS_ORIGINAL = 4;
    private static final int TCP_FLAGS_REPLY = 5;
    private static final int INSERT_FAILED = 9;

    private static final int TCP_ESTABLISHED = 3;
    private static final int TCP_LAST_ACK = 6;
    private static final int TCP_TIME_WAIT = 7;
    private static final int TCP_CLOSE = 8;
    private static final int SOURCE_OR_DESTINATION_NAT = 16 | 32;
    private static final int REPLIED_ASSURED_CONFIRMED = 2 | 4 | 8;

    /** IP_CT_TCP_FLAG_BE_LIBERAL, as a byte of flags and a byte of mask. */
    private static final int LIBERAL = 0x0808;

    /** IP_CT_TCP_FLAG_CLOSE_INIT, likewise. With it, a SYN replaces an entry in TIME_WAIT. */
    private static final int CLOSE_INIT = 0x0404;

    /** {@code strict} is whether conntrack checks the TCP window. */
    record Entry(Flow flow, long millis, int mark, boolean strict) {}

    private final Netlink netlink;
    private final Service service;
    private final byte[] vip;
    private final int protocol;

    /** The attribute type of a source address. That of a destination is the next. */
    private final int source;

    Conntrack(Netlink netlink, Service service) {
        this.netlink = netlink;
        this.service = service;
        this.vip = service.address().getAddress().getAddress();
        this.protocol = service.tcp() ? 6 : 17;
        this.source = service.ipv4() ? 1 : 3;
    }

    /** The services that have entries. These remain when a firewall removes their table. */
    static Set<Service> services(Netlink netlink) throws IOException {
        Set<Service> found = new HashSet<>();
        netlink.call(
                out -> out.message(GET, NetlinkRequest.DUMP, 0, 0)
                        .number(MARK, 4, Marks.SIGNATURE)
                        .number(MARK_MASK, 4, Marks.SIGNATURE_MASK),
                entry -> {
                    Attributes addresses = entry.get(ORIGINAL).get(ADDRESSES);
                    Attributes ports = entry.get(ORIGINAL).get(TRANSPORT);
                    byte[] ipv4 = addresses.get(2).bytes();
                    found.add(new Service(
                            Mode.NAT,
                            ports.get(PROTOCOL).number() == 6,
                            new InetSocketAddress(
                                    IpLiteral.ofBytes(
                                            ipv4.length > 0
                                                    ? ipv4
                                                    : addresses.get(4).bytes()),
                                    (int) ports.get(DESTINATION_PORT).number())));
                    return found.size() < 10_000;
                });
        return found;
    }

    /** How many new flows this host has dropped because another entry had their addresses and ports. */
    static long failedInserts(Netlink netlink) throws IOException {
        long[] sum = {0};
        netlink.call(out -> out.message(GET_CPU_STATISTICS, NetlinkRequest.DUMP, 0, 0), cpu -> {
            sum[0] += cpu.get(INSERT_FAILED).number();
            return true;
        });
        return sum[0];
    }

    List<Entry> list(Predicate<Entry> wanted, int limit) throws IOException {
        List<Entry> found = new ArrayList<>();
        scan(entry -> {
            if (wanted.test(entry)) {
                found.add(entry);
            }
            return found.size() < limit;
        });
        return found;
    }

    /** Reads entries for as long as {@code reader} returns true. */
    void scan(Predicate<Entry> reader) throws IOException {
        netlink.call(
                out -> out.message(GET, NetlinkRequest.DUMP, service)
                        .number(MARK, 4, Marks.SIGNATURE)
                        .number(MARK_MASK, 4, Marks.SIGNATURE_MASK),
                reply -> read(reply).map(reader::test).orElse(true));
    }

    List<Entry> find(List<FlowKey> keys) throws IOException {
        return get(keys, this::original);
    }

    /** The entries that use the same source ports towards the same endpoints. */
    List<Entry> findByReply(List<Flow> flows) throws IOException {
        return get(
                flows,
                (out, flow) -> tuple(
                        out,
                        REPLY,
                        flow.endpoint().getAddress().getAddress(),
                        flow.endpoint().getPort(),
                        vip,
                        flow.sourcePort()));
    }

    private <T> List<Entry> get(List<T> items, BiConsumer<NetlinkRequest, T> tuple) throws IOException {
        List<Entry> found = new ArrayList<>();
        netlink.each(
                items,
                (out, item) -> tuple.accept(out.message(GET, 0, service), item),
                Netlink.ENOENT,
                reply -> read(reply).ifPresent(found::add));
        return found;
    }

    /** Returns those that conflict with an existing entry. */
    List<Entry> create(List<Entry> entries) throws IOException {
        return netlink.each(
                entries,
                (out, entry) -> {
                    Flow flow = entry.flow();
                    original(out.message(NEW, NetlinkRequest.CREATE | NetlinkRequest.EXCLUSIVE, service), flow.key());
                    // The kernel applies the translations to the plain inverse.
                    tuple(
                            out,
                            REPLY,
                            vip,
                            service.address().getPort(),
                            flow.key().address(service.ipv4()),
                            flow.key().port());
                    translate(
                            out,
                            DESTINATION_NAT,
                            flow.endpoint().getAddress().getAddress(),
                            flow.endpoint().getPort());
                    translate(out, SOURCE_NAT, vip, flow.sourcePort());
                    timeout(out, entry.millis());
                    out.number(STATUS, 4, REPLIED_ASSURED_CONFIRMED).number(MARK, 4, entry.mark());
                    if (service.tcp()) {
                        liberal(out.nest(PROTOCOL_INFO).nest(TCP).number(TCP_STATE, 1, TCP_ESTABLISHED));
                    }
                },
                Netlink.EEXIST,
                reply -> {});
    }

    /** Turns off the check of the TCP window. */
    void relax(List<FlowKey> keys) throws IOException {
        change(
                keys,
                (out, key) -> liberal(original(out.message(NEW, 0, service), key)
                        .nest(PROTOCOL_INFO)
                        .nest(TCP)));
    }

    void setTimeouts(List<FlowStore.Stored> flows) throws IOException {
        change(
                flows,
                (out, stored) -> timeout(
                        original(out.message(NEW, 0, service), stored.flow().key()), stored.millis()));
    }

    /** Changes TCP entries as if both FINs had passed this host. */
    void enterTimeWait(List<FlowKey> keys, long millis) throws IOException {
        int closed = Flow.CLOSED << Marks.ENDED_SHIFT;
        change(keys, (out, key) -> {
            timeout(original(out.message(NEW, 0, service), key), millis);
            out.number(MARK, 4, closed).number(MARK_MASK, 4, closed | Marks.FIN_REPEATED);
            out.nest(PROTOCOL_INFO).nest(TCP).number(TCP_STATE, 1, TCP_TIME_WAIT);
            out.number(TCP_FLAGS_ORIGINAL, 2, CLOSE_INIT).end().end();
        });
    }

    void delete(List<FlowKey> keys) throws IOException {
        change(keys, (out, key) -> original(out.message(DELETE, 0, service), key));
    }

    /** Deletes the entries that lead to the listener's socket, whichever side began them. They bypass the rules. */
    void deleteUntranslated() throws IOException {
        List<FlowKey> clients = new ArrayList<>();
        netlink.call(
                out -> out.message(GET, NetlinkRequest.DUMP, service)
                        .number(STATUS, 4, 0)
                        .number(STATUS_MASK, 4, SOURCE_OR_DESTINATION_NAT),
                entry -> {
                    // Older kernels ignore that filter.
                    if ((entry.get(STATUS).number() & SOURCE_OR_DESTINATION_NAT) == 0) {
                        Stream.of(entry.get(ORIGINAL), entry.get(REPLY))
                                .filter(this::leadsToService)
                                .forEach(tuple -> clients.add(client(tuple)));
                    }
                    return clients.size() < Ruleset.MAX_ELEMENTS;
                });
        delete(clients);
    }

    /** Deletes all entries, and returns their number. The rules must be gone, so that no more arrive. */
    int clear() throws IOException {
        int deleted = 0;
        List<Entry> some;
        do {
            some = list(entry -> true, 50_000);
            delete(some.stream().map(entry -> entry.flow().key()).toList());
            deleted += some.size();
        } while (!some.isEmpty() && deleted < 16 * Ruleset.MAX_ELEMENTS);
        return deleted;
    }

    private <T> void change(List<T> items, BiConsumer<NetlinkRequest, T> writer) throws IOException {
        netlink.each(items, writer, Netlink.ENOENT, reply -> {});
    }

    private NetlinkRequest original(NetlinkRequest out, FlowKey key) {
        tuple(
                out,
                ORIGINAL,
                key.address(service.ipv4()),
                key.port(),
                vip,
                service.address().getPort());
        return out;
    }

    private void tuple(NetlinkRequest out, int type, byte[] from, int fromPort, byte[] to, int toPort) {
        out.nest(type).nest(ADDRESSES).bytes(source, from).bytes(source + 1, to).end();
        out.nest(TRANSPORT).number(PROTOCOL, 1, protocol);
        out.number(SOURCE_PORT, 2, fromPort)
                .number(DESTINATION_PORT, 2, toPort)
                .end()
                .end();
    }

    private void translate(NetlinkRequest out, int type, byte[] address, int port) {
        int minAddress = service.ipv4() ? 1 : 4;
        out.nest(type).bytes(minAddress, address).nest(NAT_PORTS);
        out.number(MIN_PORT, 2, port).number(MAX_PORT, 2, port).end().end();
    }

    private static void liberal(NetlinkRequest tcp) {
        tcp.number(TCP_FLAGS_ORIGINAL, 2, LIBERAL)
                .number(TCP_FLAGS_REPLY, 2, LIBERAL)
                .end()
                .end();
    }

    private static void timeout(NetlinkRequest out, long millis) {
        out.number(TIMEOUT, 4, (millis + 999) / 1000);
    }

    private boolean leadsToService(Attributes tuple) {
        Attributes ports = tuple.get(TRANSPORT);
        return ports.get(PROTOCOL).number() == protocol
                && ports.get(DESTINATION_PORT).number() == service.address().getPort()
                && Arrays.equals(tuple.get(ADDRESSES).get(source + 1).bytes(), vip);
    }

    private FlowKey client(Attributes tuple) {
        int port = (int) tuple.get(TRANSPORT).get(SOURCE_PORT).number();
        return FlowKey.of(tuple.get(ADDRESSES).get(source).bytes(), port);
    }

    private Optional<Entry> read(Attributes entry) {
        int mark = (int) entry.get(MARK).number();
        if ((mark & Marks.SIGNATURE_MASK) != Marks.SIGNATURE || !leadsToService(entry.get(ORIGINAL))) {
            return Optional.empty();
        }
        Attributes replyPorts = entry.get(REPLY).get(TRANSPORT);
        byte[] endpoint = entry.get(REPLY).get(ADDRESSES).get(source).bytes();
        Attributes tcp = entry.get(PROTOCOL_INFO).get(TCP);
        // Two FINs on two processors can overwrite each other's bit in the mark. The state changes under a lock.
        long state = tcp.get(TCP_STATE).number();
        boolean closed = state >= TCP_LAST_ACK && state <= TCP_CLOSE && (mark & Marks.FIN_REPEATED) == 0;
        int ended = closed ? Flow.CLOSED : (mark >> Marks.ENDED_SHIFT) & Flow.CLOSED;
        Flow flow = new Flow(
                client(entry.get(ORIGINAL)),
                Flow.endpoint(endpoint, (int) replyPorts.get(SOURCE_PORT).number()),
                (int) replyPorts.get(DESTINATION_PORT).number(),
                ended);
        long flags = tcp.get(TCP_FLAGS_ORIGINAL).number();
        return Optional.of(
                new Entry(flow, entry.get(TIMEOUT).number() * 1000, mark, service.tcp() && (flags & LIBERAL) == 0));
    }
}
