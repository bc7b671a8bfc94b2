package io.millrace.proxy.feature.forwarding;

import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The {@link Ruleset} templates of {@code nat}. Flows are conntrack entries with one of our {@link Marks}. */
@NullMarked
final class NatRules {
    /**
     * With the short SYN timeout, a client that repeats its SYN leaves a dead endpoint. The kernel never updates a
     * timeout policy that an earlier process has left, so other values need another name.
     */
    static final String SETS = """
            map targets { type mark : <addressType> . inet_service; }
            set endpoints { type <addressType> . inet_service; }
            [udp] set redirected { <keyType>; <dynamic> }
            [tcp] set challenged { <keyType>; <dynamic> }
            [tcp] map cleared { typeof numgen inc mod 2 : tcp sport; <dynamic> timeout 5s; }
            [tcp] set hold_permit { type mark; flags timeout; }
            [tcp] set rates { type mark; <dynamic> }
            [tcp] set busy { type mark; <dynamic> }
            [tcp] ct timeout brief { protocol tcp; policy = { syn_sent: 2, syn_recv: 20, time_wait: 10 }; }
            [tcp] ct timeout hold_<hold> { protocol tcp; policy = { syn_sent: 2, syn_recv: 20, time_wait: <hold> }; }
            """;

    /**
     * Without {@code guard}, this host would reset a connection whose copy has not arrived yet.
     *
     * <p>TCP keeps the client's port if that is free, so a peer can continue a connection without a copy. UDP has no
     * sequence numbers to reject a late reply to the port's previous client, so its ports are random.
     *
     * <p>Within the limit in {@code timeouts}, closed connections hold at most three quarters of an endpoint's ports.
     * Above it, or without a {@link HoldPermit}, they free their ports early.
     *
     * <p>A late UDP reply of the listener's socket is not tracked, because its entry would keep the client relayed.
     * Clients that another table redirects to that socket need their entries.
     */
    static final String HOOKS = """
            chain arrive {
                type nat hook prerouting priority -110;
                <ip> daddr <vip> <protocol> dport <port> iif != lo goto service
            }
            chain service {
                [tcp] <first> delete @not_forwarded { <key> } goto pick
                [tcp] <key> @not_forwarded accept
                goto pick
            }
            chain picked {
                [udp] <first> ct mark @started
                [tcp] <first> <key> != @challenged ct mark @started
                [tcp] jump timeouts
                meta l4proto <protocol> dnat <ip> addr . port to ct mark map @targets
                drop
            }
            chain timeouts {
                [tcp] update @rates { ct mark timeout 2m limit rate over 600/second burst 5000 packets } \
                    update @busy { ct mark timeout 10s }
                [tcp] ct mark @busy ct timeout set "brief" return
                [tcp] ct mark & <signatureMask> != @hold_permit ct timeout set "brief" return
                [tcp] ct timeout set "hold_<hold>"
            }
            chain pass {
                type filter hook forward priority -10;
                <ours> goto by_direction
            }
            chain by_direction {
                ct direction original goto packet_in
                goto packet_out
            }
            chain leave {
                type nat hook postrouting priority 90;
                <ours> goto translate
            }
            chain translate {
                [udp] meta l4proto udp snat to <sources> fully-random
                [tcp] <key> @challenged delete @challenged { <key> } goto translate_again
                [tcp] meta l4proto tcp snat to <sources>
            }
            chain translate_again {
                [tcp] meta l4proto tcp snat to <sourceAddress> : <keyHash> map @cleared
                [tcp] meta l4proto tcp snat to <sources> fully-random
            }
            chain client_reset {
                [tcp] meta l4proto tcp <keyHash> @cleared delete @cleared { <keyHash> : ct reply proto-dst } return
                [tcp] meta l4proto tcp add @cleared { <keyHash> timeout 5s : ct reply proto-dst }
            }
            chain guard {
                type filter hook input priority -10;
                <ip> daddr <vip> <protocol> dport <port> ct state invalid goto unknown
                <ip> daddr <vip> ct state invalid,new <ip> saddr . <protocol> sport @endpoints goto stray
                [udp] <ip> daddr <vip> udp dport <port> ct status dnat update @redirected { <key> timeout <flowTime> }
            }
            [udp] chain relay_reply {
                [udp] type filter hook output priority -300;
                [udp] <ip> saddr <vip> udp sport <port> oif != lo <ip> daddr . th dport != @redirected notrack
            [udp] }
            chain unknown {
                [tcp] <key> @not_forwarded accept
                drop
            }
            chain stray {
                socket transparent { 0, 1 } accept
                drop
            }
            """;

    /**
     * Written once for the packets of clients, and once for those of endpoints. Conntrack can reuse the entry of a closing
     * connection for a new one, so a SYN must pass {@code access}, and a SYN-ACK ends the earlier connection. If the
     * endpoint takes no new connections, the entry is discarded, and the client's next SYN gets another endpoint.
     *
     * <p>An endpoint that still has a socket for the source port responds to a SYN with an ACK (RFC 9293, 3.5.1).
     * The client's reset clears that socket, so its next SYN gets the same port. If the client sends no reset, or the
     * endpoint ignores it (RFC 1337), the client gets a random port.
     */
    static final String SIDE = """
            chain packet_<side> {
                <endpoint> @<bytes>
                [tcp] tcp flags & (syn | fin | rst) == 0 ct mark & <established> != 0 <key> @reported accept
                [tcp] tcp flags syn goto syn_<side>
                [tcp] ct mark & <closed> == <closed> accept
                [tcp] ct mark & <established> == 0 ct direction reply tcp flags & (fin | rst) == 0 \
                    update @challenged { <key> timeout 20s } accept
                ct mark & <established> == 0 ct mark set ct mark | <established> jump begin_<side>
                [tcp] tcp flags fin,rst goto close_<side>
                goto track_<side>
            }
            chain begin_<side> {
                update @fresh { <key> timeout <eventTime> }
                [tcp] ct direction original tcp flags rst <key> @challenged goto client_reset
                [tcp] delete @challenged { <key> }
            }
            chain syn_<side> {
                [tcp] tcp flags ack <endpoint> @connected
                [tcp] <first> ct status seen-reply <key> @challenged goto discard_<side>
                [tcp] ct mark & <established> == 0 accept
                [tcp] <first> jump access
                [retiredTcp] <first> goto discard_<side>
                [tcp] tcp flags ack <key> @syn_seen <endpoint> != @serving drop
                [tcp] tcp flags ack ct mark & <closed> != 0 goto reuse_<side>
                [tcp] <first> <endpoint> != @serving goto reconnect_<side>
            }
            chain reuse_<side> {
                ct mark & <closed> != <closed> ct mark set <endpoint> goto end_<side>
                ct mark set <endpoint>
            }
            chain reconnect_<side> {
                [sticky] <endpoint> @keepers <source> @sessions accept
                ct mark & <closed> != <closed> jump confirm_syn
                goto discard_<side>
            }
            chain discard_<side> {
                [tcp] ct mark set ct mark | <stale> update @ended { <key> timeout <eventTime> }
                drop
            }
            chain close_<side> {
                [tcp] tcp flags rst ct mark set ct mark & <notFinRepeated> | <closed> goto end_<side>
                [tcp] ct mark & <fin> != 0 ct mark set ct mark | <finRepeated> delete @reported { <key> } goto track_<side>
                [tcp] ct mark set ct mark & <notFinRepeated> | <fin>
                [tcp] ct mark & <closed> == <closed> goto end_<side>
                [tcp] delete @reported { <key> } goto track_<side>
            }
            """;

    private NatRules() {}

    static Map<String, Object> values(Service service) {
        int closed = Flow.CLOSED << Marks.ENDED_SHIFT;
        String ours = String.format(
                Locale.ROOT,
                "meta l4proto %s ct mark & %#x == %#x ct original proto-dst %d ct original %s daddr %s",
                service.protocol(),
                Marks.SIGNATURE_MASK,
                Marks.SIGNATURE,
                service.address().getPort(),
                service.family(),
                service.ip());
        return Map.of(
                "keyType",
                service.ipv4() ? "type ipv4_addr . inet_service" : "type ipv6_addr . inet_service",
                "mark",
                "ct mark",
                "endpoint",
                "ct mark & %#x".formatted(Marks.SIGNATURE_MASK | Marks.MAX_ENDPOINTS),
                "ours",
                ours,
                "bytes",
                "to_endpoint",
                "established",
                Marks.ESTABLISHED,
                "closed",
                closed,
                "stale",
                Marks.STALE | closed,
                "fin",
                Flow.CLIENT_FIN << Marks.ENDED_SHIFT);
    }

    /** In the forward hook, the destination of a reply is the client again. */
    static Map<String, Object> replyValues(Service service) {
        return Map.of(
                "side",
                "out",
                "key",
                service.family() + " daddr . th dport",
                "source",
                KeyLayout.ofSessions(service).expression.replace("saddr", "daddr"),
                "bytes",
                "to_client",
                "fin",
                Flow.ENDPOINT_FIN << Marks.ENDED_SHIFT);
    }
}
