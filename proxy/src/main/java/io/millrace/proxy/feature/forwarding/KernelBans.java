package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.bans.BanTable;
import io.millrace.proxy.feature.bans.Block;
import io.millrace.proxy.feature.forwarding.NftTable.Element;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The node's bans in the table of a service. Each prefix length has a hash set, so blocks may overlap and a change is
 * one element. The elements have timeouts, because the rules outlast the process.
 *
 * <p>Threading: the flow thread.
 */
@NullMarked
final class KernelBans {

    /** Before the hooks of both modes, so that it also stops the packets of established flows. */
    private static final String CHAINS = """
            chain banned {
                meta l4proto tcp reject with tcp reset
                drop
            }
            chain check_bans {
                %s
            }
            chain bans {
                type filter hook prerouting priority -360;
                %s daddr %s %s dport %d iif != lo goto check_bans
            }
            """;

    private static final long TIMEOUT_TOLERANCE_MILLIS = 2_000;

    private final Service service;
    private final NftTable table;
    private final BanTable bans;

    /** The prefix lengths in use whose sets exist. */
    private final Set<Integer> created = new TreeSet<>();

    /** Those whose sets have missed no change. */
    private final Set<Integer> current = new HashSet<>();

    private boolean added;

    KernelBans(Service service, NftTable table, BanTable bans) {
        this.service = service;
        this.table = table;
        this.bans = bans;
    }

    /** The table may be new, or hold the bans of an earlier process. */
    void forget() {
        created.clear();
        current.clear();
    }

    /** Writes the bans of these blocks, and repairs every set that may have missed a change. */
    void update(Collection<Block> changed) throws IOException {
        List<Integer> lengths = bans.prefixLengths(service.ipv4());
        Set<Integer> wereCurrent = Set.copyOf(current);
        current.clear();
        created.retainAll(lengths);
        for (int bits : lengths) {
            if (!created.contains(bits)) {
                Nft.apply("add set %s %s %s { type %s; flags timeout; }\n"
                        .formatted(
                                service.family(),
                                service.table(),
                                set(bits),
                                service.ipv4() ? "ipv4_addr" : "ipv6_addr"));
                created.add(bits);
            }
            write(bits, wereCurrent.contains(bits) ? changed : differences(bits));
            current.add(bits);
        }
    }

    private Set<Block> differences(int bits) throws IOException {
        Set<Block> blocks =
                bans.blocks().filter(block -> belongs(block, bits)).collect(Collectors.toCollection(HashSet::new));
        // An earlier process may have ended before it could end the flows.
        added = true;
        for (Element element : table.list(set(bits))) {
            Block block = Block.of(element.key()).widenedTo(bits);
            long leftMillis = leftMillis(block);
            if (leftMillis > 0 && Math.abs(leftMillis - element.millis()) < TIMEOUT_TOLERANCE_MILLIS) {
                blocks.remove(block);
            } else {
                blocks.add(block);
            }
        }
        return blocks;
    }

    private void write(int bits, Collection<Block> blocks) throws IOException {
        List<Element> banned = new ArrayList<>();
        List<Element> ended = new ArrayList<>();
        blocks.stream().filter(block -> belongs(block, bits)).forEach(block -> {
            long leftMillis = leftMillis(block);
            (leftMillis > 0 ? banned : ended).add(new Element(block.network(), leftMillis));
        });
        added |= !banned.isEmpty();
        table.add(set(bits), banned);
        // An element that existed has kept its timeout.
        table.replace(set(bits), banned);
        table.discard(set(bits), ended);
    }

    private boolean belongs(Block block, int bits) {
        return block.ipv4() == service.ipv4() && block.prefixBits() == bits;
    }

    private long leftMillis(Block block) {
        return Math.max(0, bans.untilMillis(block) - WallClock.source().millis());
    }

    private static String set(int bits) {
        return "bans_" + bits;
    }

    /** The script that adds the rules to the table. It is empty without a ban, so that packets pay nothing. */
    String rules() {
        if (created.isEmpty()) {
            return "";
        }
        String lookups = created.stream()
                .map(bits -> service.family() + " saddr & " + mask(bits) + " @" + set(bits) + " goto banned")
                .collect(Collectors.joining("\n"));
        return "table " + service.family() + " " + service.table() + " {\n"
                + CHAINS.formatted(
                        lookups,
                        service.family(),
                        service.ip(),
                        service.protocol(),
                        service.address().getPort())
                + "}\n";
    }

    private String mask(int bits) {
        return IpLiteral.text(IpLiteral.ofBytes(
                new Block(service.ipv4(), -1, -1, 0).widenedTo(bits).network()));
    }

    /** Ends the flows of clients that were banned since the last call, which stops what endpoints send them. */
    void endFlows(FlowTracker flows) throws IOException {
        if (added) {
            flows.end(record -> bans.covers(record.key().address(service.ipv4())));
            added = false;
        }
    }
}
