package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Reads the chains and rules of other programs over netlink, because {@code nft list table} also fetches every set. */
@NullMarked
final class Firewall {
    // From linux/netfilter.h and linux/netfilter/nf_tables.h.
    private static final Map<String, Integer> FAMILIES = Map.of("inet", 1, "ip", 2, "ip6", 10);
    private static final Map<Long, Mode> HOOKS = Map.of(2L, Mode.NAT, 3L, Mode.DIRECT);
    private static final int GET_CHAIN = 0xa04;
    private static final int GET_RULE = 0xa07;
    private static final int TABLE = 1;
    private static final int CHAIN_NAME = 3;
    private static final int HOOK = 4;
    private static final int POLICY = 5;
    private static final int EXPRESSIONS = 4;
    private static final int NAME = 1;
    private static final int VALUE = 1;
    private static final int DATA = 2;
    private static final int VERDICT = 2;
    private static final int ACCEPT = 1;
    private static final int CT_KEY = 2;
    private static final int MASK = 4;
    private static final int MATCH_INFO = 3;

    /** The offset of {@code state_mask} in {@code xt_conntrack_mtinfo3}. */
    private static final int STATE_MASK = 150;

    /** A chain that drops by default: at the forward hook, which nat passes, or the output hook, which direct passes. */
    record Chain(String family, int familyNumber, String table, String name, Mode mode) {
        boolean affects(Service service) {
            return mode == service.mode() && (family.equals("inet") || family.equals(service.family()));
        }
    }

    private Firewall() {}

    static List<Chain> dropPolicies(Netlink netlink) throws IOException {
        List<Chain> found = new ArrayList<>();
        for (Map.Entry<String, Integer> family : FAMILIES.entrySet()) {
            netlink.call(out -> out.message(GET_CHAIN, NetlinkRequest.DUMP, family.getValue(), 0), chain -> {
                Mode mode = HOOKS.get(chain.get(HOOK).get(VALUE).number());
                if (mode != null && chain.get(POLICY).number() != ACCEPT) {
                    found.add(new Chain(
                            family.getKey(),
                            family.getValue(),
                            text(chain.get(TABLE)),
                            text(chain.get(CHAIN_NAME)),
                            mode));
                }
                return true;
            });
        }
        return found;
    }

    /** Whether the chain's table has the rule that we ask for. It may be in another chain, such as DOCKER-USER. */
    static boolean hasException(Chain chain, Netlink netlink) throws IOException {
        boolean[] found = {false};
        netlink.call(
                out -> out.message(GET_RULE, NetlinkRequest.DUMP, chain.familyNumber(), 0)
                        .text(TABLE, chain.table()),
                rule -> {
                    found[0] = accepts(rule, chain.mode() == Mode.NAT);
                    return !found[0];
                });
        return found[0];
    }

    /** Recognizes {@code ct status dnat accept} or {@code ct state untracked accept}, also as iptables-nft stores them. */
    private static boolean accepts(Attributes rule, boolean nat) {
        List<Attributes> expressions = new ArrayList<>();
        rule.get(EXPRESSIONS).forEach(expressions::add);
        boolean loaded = false;
        boolean matched = false;
        for (Attributes expression : expressions) {
            String name = text(expression.get(NAME));
            Attributes data = expression.get(DATA);
            if (name.equals("immediate")) {
                return matched && data.get(DATA).get(VERDICT).get(VALUE).number() == ACCEPT;
            }
            matched |= loaded && name.equals("bitwise") && hasBit(data.get(MASK).get(VALUE), 0, nat ? 5 : 6);
            matched |= name.equals("match")
                    && text(data.get(NAME)).equals("conntrack")
                    && hasBit(data.get(MATCH_INFO), STATE_MASK, nat ? 7 : 8);
            loaded = name.equals("ct") && data.get(CT_KEY).number() == (nat ? 2 : 0);
        }
        return false;
    }

    /** Both supported processors are little-endian. */
    private static boolean hasBit(Attributes value, int offset, int bit) {
        return BitSet.valueOf(value.bytes()).get(8 * offset + bit);
    }

    private static String text(Attributes value) {
        return new String(value.bytes(), StandardCharsets.US_ASCII).replaceAll("\\P{Print}", "");
    }
}
