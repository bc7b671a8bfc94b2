package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.value.AccessFile;
import io.millrace.proxy.config.value.Cidr;
import java.net.Inet4Address;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the nft scripts of a service. Only constants, numbers and parsed addresses go into them.
 *
 * <p>In a template, {@code <name>} is a value, and a line that begins with {@code [condition]} is kept only if that holds.
 * {@link NatRules} and {@link DirectRules} add the hooks, and the chain {@code picked}.
 */
@NullMarked
final class Ruleset {
    /** The limit of each set that packets can fill. */
    static final int MAX_ELEMENTS = 1 << 20;

    /** Begins the name of an empty chain that identifies the node. */
    static final String OWNER = "owner_";

    private static final Pattern CONDITION = Pattern.compile("(?m)^ *\\[(\\w+)] (.*\n)");
    private static final Pattern VALUE = Pattern.compile("<(\\w+)>");

    /**
     * A reload and a restart keep the contents of these. Every dynamic map has a default timeout, because old versions
     * of nft silently drop the one in a rule.
     */
    private static final String SETS = """
            map buckets { typeof numgen inc mod 2 : meta mark; size 32768; }
            set serving { type mark; }
            set keepers { type mark; }
            set unusable { type mark; }
            set started { type mark; counter; }
            set connected { type mark; counter; }
            set to_endpoint { type mark; counter; }
            set to_client { type mark; counter; }
            set fresh { <keyType>; <dynamic> }
            set changed { <keyType>; <dynamic> }
            set reported { <keyType>; <dynamic> }
            [tcp] set ended { <keyType>; <dynamic> }
            [tcp] set not_forwarded { <keyType>; <dynamic> }
            [tcp] set syn_numbers { typeof tcp sequence; <dynamic> }
            [tcp] set syn_seen { <keyType>; <dynamic> }
            [tcp] set syn_recent { <keyType>; <dynamic> }
            map sessions { type <addressType> : mark; <dynamic> timeout <sessionTime>; }
            set sessions_changed { type <addressType>; <dynamic> }
            set sessions_reported { type <addressType>; <dynamic> }
            """;

    /** Chooses an endpoint. The seed is fixed, so that all nodes choose alike. */
    private static final String PICK = """
            chain denied {
                <first> meta mark set <denied> meta mark @started
                [tcp] meta l4proto tcp reject with tcp reset
                drop
            }
            chain unavailable {
                <first> <mark> set <unavailable> <mark> @started
                [tcp] meta l4proto tcp reject with tcp reset
                drop
            }
            chain former_access {
                <formerAccess>
            }
            chain access {
                <access>
            }
            chain sticky {
                jump session_in
                goto picked
            }
            chain rebind {
                delete @sessions { <source> : <mark> }
                delete @sessions_reported { <source> }
                goto sticky
            }
            chain pick {
                [retired] accept
                jump access
                [sticky] <mark> set <source> map @sessions <mark> @keepers goto sticky
                [strict] <mark> set <source> map @sessions <mark> @unusable goto unavailable
                <mark> set jhash <hashed> mod <buckets> seed 0x4d52 map @buckets <mark> @serving goto <afterHash>
                <mark> set jhash <hashed> mod <spare> seed 0x4d52 offset <buckets> map @buckets \
                    <mark> @serving goto <afterHash>
                goto unavailable
            }
            """;

    /**
     * Returns only for a retransmitted SYN, with no other packet since the first. {@code nat} passes the first to the
     * endpoint and drops a SYN-ACK. An open connection responds with an ACK (RFC 5961, 4.2), on Linux once in 500 ms.
     */
    private static final String CONFIRM_SYN = """
            chain confirm_syn {
                [tcp] <endpoint> @unusable return
                [tcp] <key> @syn_recent drop
                [tcp] <key> @syn_seen tcp sequence @syn_numbers return
                [tcp] update @syn_recent { <key> timeout 600ms } update @syn_numbers { tcp sequence timeout 10s }
                [tcp] update @syn_seen { <key> timeout 10s } delete @reported { <key> } <firstSynVerdict>
            }
            """;

    /** Fills the sets that {@link ActivitySets} reads. A connection that ends before it was read is never reported. */
    private static final String TRACK = """
            chain session_<side> {
                [sticky] update @sessions { <source> timeout <sessionTime> : <endpoint> }
                [sticky] <source> @sessions_reported return
                [sticky] add @sessions_reported { <source> timeout <reportTime> }
                [sticky] update @sessions_changed { <source> timeout <eventTime> }
            }
            chain track_<side> {
                <key> @reported return
                [tcp] delete @syn_seen { <key> }
                <key> @fresh update @fresh { <key> timeout <eventTime> } return
                add @reported { <key> timeout <reportTime> }
                update @changed { <key> timeout <eventTime> }
                [sticky] goto session_<side>
            }
            chain end_<side> {
                [tcp] <key> @fresh delete @fresh { <key> } return
                [tcp] update @ended { <key> timeout <eventTime> }
            }
            """;

    private final Service service;
    private final Map<String, Object> values = new HashMap<>();
    private final Map<String, Boolean> conditions;
    private final long owner;

    Ruleset(Service service, Policy policy, long owner) {
        this.service = service;
        this.owner = owner;
        boolean sticky = policy.sessions() != null;
        conditions = Map.of(
                "tcp",
                service.tcp(),
                "udp",
                !service.tcp(),
                "sticky",
                sticky,
                "strict",
                policy.failsWhenDown(),
                "retired",
                policy.retired(),
                "retiredTcp",
                policy.retired() && service.tcp(),
                "active",
                !policy.retired());
        String source = KeyLayout.ofSessions(service).expression;
        values.put("ip", service.family());
        values.put("vip", service.ip());
        values.put("port", service.address().getPort());
        values.put("protocol", service.protocol());
        values.put("addressType", service.ipv4() ? "ipv4_addr" : "ipv6_addr");
        values.put("dynamic", "flags dynamic,timeout; size " + MAX_ELEMENTS + ";");
        values.put("side", "in");
        values.put("key", KeyLayout.ofFlows(service).expression);
        // For a dynamic map, where nft 1.0.6 cannot have a whole IPv6 key.
        values.put("keyHash", "jhash " + KeyLayout.ofFlows(service).expression + " mod 4294967295 seed 0x4d52");
        values.put("source", source);
        String hashedSource = service.ipv4() ? source : "@nh,64,64";
        values.put("hashed", policy.hashesSource() ? hashedSource : service.family() + " saddr . th sport");
        values.put("buckets", Buckets.COUNT);
        values.put("spare", Steering.SPARE_BUCKETS);
        values.put("afterHash", sticky ? "rebind" : "picked");
        values.put("first", service.tcp() ? "tcp flags & (syn | ack) == syn" : "");
        values.put("firstSynVerdict", nat() ? "accept" : "drop");
        values.put("denied", Marks.DENIED);
        values.put("unavailable", Marks.UNAVAILABLE);
        values.put("access", (policy.formerAccess() == null ? "" : "jump former_access\n") + access(policy.access()));
        values.put(
                "formerAccess",
                Policy.UNKNOWN_ACCESS.equals(policy.formerAccess()) ? "drop" : access(policy.formerAccess()));
        values.put("eventTime", time(ActivitySets.eventMillis(service)));
        values.put("reportTime", time(policy.reportMillis()));
        values.put("flowTime", time(policy.flowMillis() + Policy.SLACK_MILLIS));
        values.put("sessionTime", time(policy.sessionMillis() + Policy.SLACK_MILLIS));
        values.put("closingTime", time(Policy.CLOSING_MILLIS));
        values.put("closingReportTime", time(Math.min(policy.reportMillis(), Policy.CLOSING_REPORT_MILLIS)));
        values.put("localTime", time(policy.localMillis()));
        values.put("sources", SourcePorts.range(service));
        values.put("sourceAddress", SourcePorts.address(service));
        values.put("signatureMask", Integer.toUnsignedLong(Marks.SIGNATURE_MASK));
        values.put("finRepeated", Marks.FIN_REPEATED);
        values.put("notFinRepeated", Integer.toUnsignedLong(~Marks.FIN_REPEATED));
        values.put("hold", SourcePorts.HOLD_MILLIS / 1000);
        values.putAll(nat() ? NatRules.values(service) : DirectRules.values(service));
    }

    /** Removes the table if it exists. */
    static String removal(Service service) {
        return "add " + table(service) + "\ndelete " + table(service) + "\n";
    }

    /** Creates the table and its sets if they are missing. No packet is affected. */
    String sets() {
        return block(fill(SETS + (nat() ? NatRules.SETS : DirectRules.SETS), values) + "chain " + OWNER
                + Long.toHexString(owner) + " { }\n");
    }

    /** Replaces all rules, and keeps the sets. */
    String rules() {
        String rules = fill(
                PICK + CONFIRM_SYN + TRACK + (nat() ? NatRules.HOOKS + NatRules.SIDE : DirectRules.CHAINS), values);
        if (nat()) {
            Map<String, Object> replies = new HashMap<>(values);
            replies.putAll(NatRules.replyValues(service));
            rules += fill(TRACK + NatRules.SIDE, replies);
        }
        return sets() + "flush " + table(service) + "\n" + block(rules);
    }

    private boolean nat() {
        return service.mode() == Mode.NAT;
    }

    private static String table(Service service) {
        return "table " + service.family() + " " + service.table();
    }

    private String block(String body) {
        return table(service) + " {\n" + body + "}\n";
    }

    private String fill(String template, Map<String, Object> known) {
        String kept = CONDITION
                .matcher(template)
                .replaceAll(line -> Objects.requireNonNull(conditions.get(line.group(1))) ? "$2" : "");
        return VALUE.matcher(kept)
                .replaceAll(name -> Objects.requireNonNull(known.get(name.group(1)), name.group())
                        .toString());
    }

    /** nft refuses a number with more than eight digits in a duration. */
    private static String time(long millis) {
        return millis / 1000 + "s" + millis % 1000 + "ms";
    }

    /** The smallest block that holds an address decides, so longer prefixes come first. */
    private String access(@Nullable AccessConfig access) {
        if (access == null) {
            return "";
        }
        Map<Integer, String> denied = byPrefix(access.deny(), access.denyFile());
        Map<Integer, String> allowed = byPrefix(access.allow(), access.allowFile());
        StringBuilder rules = new StringBuilder();
        for (int bits = 128; bits >= 0; bits--) {
            rules.append(accessRule(denied.get(bits), "goto denied")).append(accessRule(allowed.get(bits), "return"));
        }
        return rules + (access.hasAllow() ? "goto denied" : "");
    }

    /** The blocks of the service's family, as the elements of one set for each prefix length. */
    private Map<Integer, String> byPrefix(List<Cidr> blocks, @Nullable AccessFile file) {
        return Stream.concat(blocks.stream(), file == null ? Stream.empty() : file.blocks())
                .filter(block -> (block.network() instanceof Inet4Address) == service.ipv4())
                .distinct()
                .collect(Collectors.groupingBy(
                        Cidr::prefixBits, Collectors.mapping(Ruleset::element, Collectors.joining(", "))));
    }

    /** nft loads a set of bare addresses four times as fast. */
    private static String element(Cidr block) {
        boolean single = block.prefixBits() == Byte.SIZE * block.network().getAddress().length;
        return single ? block.network().getHostAddress() : block.toString();
    }

    private String accessRule(@Nullable String blocks, String verdict) {
        return blocks == null ? "" : service.family() + " saddr { " + blocks + " } " + verdict + "\n";
    }
}
