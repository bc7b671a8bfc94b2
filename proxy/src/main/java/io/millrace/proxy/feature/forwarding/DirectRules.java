package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The {@link Ruleset} templates of {@code direct}. Flows are elements of maps, and conntrack never sees them. */
@NullMarked
final class DirectRules {
    /** Handshakes and closed connections have their own maps, so that a flood of either displaces no open connection. */
    static final String SETS = """
            map targets { type mark : <addressType>; }
            map flows { <keyType> : meta mark; <dynamic> timeout <flowTime>; }
            [tcp] map opening { <keyType> : meta mark; <dynamic> timeout 20s; }
            [tcp] map closing { <keyType> : meta mark; <dynamic> timeout <closingTime>; }
            [tcp] set handshakes { typeof tcp sequence; <dynamic> }
            [tcp] set copy_permit { type mark; flags timeout; }
            """;

    /**
     * The hook lies between reassembly and conntrack. The unused {@code tproxy} rule only makes the kernel reassemble
     * fragments. Unlike {@code fwd}, {@code dup} finds the interface itself. The last ACK of a connection falls into the
     * 500 ms after its FIN; later packets show that it is half-closed and busy.
     *
     * <p>A quiet half-closed connection looks like a closed one. In a cluster, {@code finish} therefore reports even
     * the FIN of a connection that was never read, up to a rate that keeps short connections cheap.
     *
     * <p>If a SYN goes to another endpoint than the flow of its port, the client's next packet decides between them.
     * Only that of a new connection has the sequence number after the SYN's.
     */
    static final String CHAINS = """
            chain arrive {
                type filter hook prerouting priority -350;
                <ip> daddr != <vip> accept
                iif lo accept
                <protocol> dport <port> goto service
                <icmpError> goto icmp_error
            }
            chain icmp_error {
                meta mark set <icmpKey> map @flows goto send
                [tcp] meta mark set <icmpKey> map @closing goto send
            }
            chain reassemble {
                [udp] meta l4proto udp tproxy to :1
            }
            chain service {
                [tcp] <first> goto connect
                meta mark set <key> map @flows goto known
                [tcp] meta mark set <key> map @opening delete @opening { <key> : meta mark } goto begin
                [tcp] meta mark set <key> map @closing goto half_closed
                [tcp] <key> @not_forwarded update @not_forwarded { <key> timeout <localTime> } accept
                goto pick
            }
            chain connect {
                [tcp] meta mark set <key> map @flows jump reconnect
                [tcp] delete @opening { <key> : meta mark } delete @closing { <key> : meta mark }
                [tcp] delete @not_forwarded { <key> } goto pick
            }
            chain reconnect {
                jump access
                [active] meta mark @serving goto send
                [sticky] meta mark @keepers <source> @sessions goto send
                [active] jump confirm_syn
                [active] meta mark != @unusable goto await_handshake
                delete @flows { <key> : meta mark } goto end_in
            }
            chain await_handshake {
                [tcp] <addNextSequence>
            }
            chain known {
                [tcp] tcp flags & (fin | rst) == 0 <key> @reported \
                    update @flows { <key> timeout <flowTime> : meta mark } goto send
                [tcp] <key> @opening goto old_or_new
                goto open
            }
            chain old_or_new {
                [tcp] tcp sequence != @handshakes delete @opening { <key> : meta mark } goto open
                [tcp] delete @flows { <key> : meta mark } jump end_in
                [tcp] meta mark set <key> map @opening delete @opening { <key> : meta mark } goto begin
                drop
            }
            chain picked {
                <first> meta mark @started
                [udp] goto begin
                [tcp] add @opening { <key> timeout 20s : meta mark }
                [tcp] goto send
            }
            chain begin {
                [tcp] meta mark @connected
                [tcp] delete @closing { <key> : meta mark }
                update @fresh { <key> timeout <eventTime> }
                goto open
            }
            chain open {
                [tcp] tcp flags fin,rst goto finish
                update @flows { <key> timeout <flowTime> : meta mark }
                jump track_in
                goto send
            }
            chain finish {
                [tcp] update @closing { <key> timeout <closingTime> : meta mark }
                [tcp] update @reported { <key> timeout 500ms }
                [tcp] meta mark & <signatureMask> @copy_permit tcp flags fin <key> @fresh \
                    limit rate 500/second burst 2000 packets delete @fresh { <key> }
                [tcp] delete @flows { <key> : meta mark } jump end_in
                [tcp] goto send
            }
            chain half_closed {
                [tcp] update @closing { <key> timeout <closingTime> : meta mark }
                [tcp] <key> @reported goto send
                [tcp] jump track_in
                [tcp] update @reported { <key> timeout <closingReportTime> }
                [tcp] goto send
            }
            chain send {
                meta mark @to_endpoint
                dup to meta mark map @targets
                drop
            }
            """;

    private DirectRules() {}

    /** Whether the table has handshakes or half-closed connections. The kernel does not report those while they are quiet. */
    static boolean hasPartlyOpenFlows(Service service, NftTable table) throws IOException {
        return service.mode() == Mode.DIRECT
                && service.tcp()
                && !(table.list("opening", 1).isEmpty()
                        && table.list("closing", 1).isEmpty());
    }

    /** nft cannot add, so each rule flips one possible run of trailing ones, and the zero before it. */
    private static String addNextSequence() {
        return IntStream.rangeClosed(0, Integer.SIZE)
                .mapToObj(
                        ones -> "tcp sequence & %1$#x == %2$#x update @handshakes { tcp sequence ^ %1$#x timeout 20s }"
                                .formatted((int) ((2L << ones) - 1), (1L << ones) - 1))
                .collect(Collectors.joining("\n"));
    }

    /** An ICMP error quotes a reply of the endpoint, after 8 bytes of its own. The endpoint needs it to find the path MTU. */
    static Map<String, Object> values(Service service) {
        int protocol = service.tcp() ? 6 : 17;
        int port = service.address().getPort();
        return Map.of(
                "keyType",
                "typeof " + KeyLayout.ofFlows(service).expression,
                "mark",
                "meta mark",
                "endpoint",
                "meta mark",
                "addNextSequence",
                addNextSequence(),
                "icmpError",
                service.ipv4()
                        ? "icmp type destination-unreachable @th,136,8 " + protocol + " @th,224,16 " + port
                        : "icmpv6 type { destination-unreachable, packet-too-big } @th,112,8 " + protocol
                                + " @th,384,16 " + port,
                "icmpKey",
                service.ipv4()
                        ? "@th,192,16 . @th,208,16 . @th,240,8 . @th,248,8"
                        : "@th,256,64 . @th,352,32 . @th,400,16");
    }
}
