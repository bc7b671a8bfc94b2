package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Address blocks, and the access list that gives every address the verdict of ordered rules. */
@NullMarked
final class SourceBlocks {

    static final List<String> EVERYONE = List.of("0.0.0.0/0", "::/0");

    private SourceBlocks() {}

    /** A block as Millrace accepts it. HAProxy also takes host bits, and masks such as 255.255.0.0. */
    static String normalized(String word) {
        String[] parts = word.replaceFirst("^localhost$", "127.0.0.1").split("/", 2);
        InetAddress address = IpLiteral.parseOrNull(parts[0]);
        if (address == null) {
            throw new Untranslatable("an address is a host name or not valid; write IP addresses or blocks");
        }
        int bits = address.getAddress().length * 8;
        int prefix = bits;
        if (parts.length == 2) {
            InetAddress mask = parts[1].contains(".") ? IpLiteral.parseOrNull(parts[1]) : null;
            prefix = mask == null ? Words.number(parts[1]) : number(mask).bitCount();
            if (prefix > bits || (mask != null && prefix > 0 && number(mask).getLowestSetBit() != bits - prefix)) {
                throw new Untranslatable("a network mask is not a prefix; write it like 10.0.0.0/8");
            }
        }
        byte[] network = address.getAddress();
        for (int bit = prefix; bit < bits; bit++) {
            network[bit / 8] &= (byte) ~(0x80 >> (bit % 8));
        }
        return IpLiteral.text(IpLiteral.ofBytes(network)) + (prefix == bits ? "" : "/" + prefix);
    }

    static boolean contains(String outerBlock, String innerBlock) {
        if (!outerBlock.contains("/")) {
            return outerBlock.equals(innerBlock);
        }
        Cidr outer = Cidr.parse(outerBlock);
        Cidr inner = Cidr.parse(innerBlock);
        int bits = outer.network().getAddress().length * 8;
        return bits == inner.network().getAddress().length * 8
                && outer.prefixBits() <= inner.prefixBits()
                && number(outer.network()).xor(number(inner.network())).bitLength() <= bits - outer.prefixBits();
    }

    /** Whether the routes test nothing but the client's address. */
    static boolean decide(List<DraftRoute> routes) {
        return routes.stream()
                .flatMap(route -> route.match().stream())
                .allMatch(criterion -> criterion.subject() == Criterion.Subject.SOURCE);
    }

    /**
     * The {@code access} for routes that test only addresses; null if they reject nobody. Blocks are nested or disjoint,
     * so all addresses with the same longest block get the same verdict.
     */
    static @Nullable Mapping access(List<DraftRoute> routes) {
        Set<String> blocks = new LinkedHashSet<>();
        routes.forEach(route -> route.match().forEach(criterion -> blocks.addAll(criterion.values())));
        blocks.addAll(EVERYONE);
        Set<String> lengths = new HashSet<>();
        blocks.forEach(block -> lengths.add(block.replaceFirst("[^/]*", "")));
        IdentityHashMap<Criterion, Set<String>> listed = new IdentityHashMap<>();
        List<String> allowed = new ArrayList<>();
        Set<String> denied = new LinkedHashSet<>();
        for (String block : blocks) {
            List<String> around = enclosing(block, lengths);
            Predicate<Criterion> holds = criterion -> criterion.negated()
                    != around.stream()
                            .anyMatch(listed.computeIfAbsent(criterion, key -> Set.copyOf(key.values()))::contains);
            boolean rejected = routes.stream()
                    .filter(route -> route.match().stream().allMatch(holds))
                    .findFirst()
                    .map(DraftRoute::rejects)
                    .orElse(false);
            (rejected ? denied : allowed).add(block);
        }
        if (denied.isEmpty()) {
            return null;
        }
        // Without exceptions inside denied blocks, deny alone says it; with an allow, all others are denied.
        if (allowed.stream()
                .noneMatch(inner -> enclosing(inner, lengths).stream().anyMatch(denied::contains))) {
            return Mapping.of("deny", List.copyOf(denied));
        }
        denied.removeAll(EVERYONE);
        return Mapping.of("allow", allowed).put("deny", denied.isEmpty() ? null : List.copyOf(denied));
    }

    /** The block itself and those around it, for prefix lengths such as "/8". */
    private static List<String> enclosing(String block, Set<String> lengths) {
        int own = Cidr.parse(block).prefixBits();
        return Stream.concat(
                        Stream.of(block),
                        lengths.stream()
                                .filter(length -> !length.isEmpty() && Integer.parseInt(length.substring(1)) < own)
                                .map(length -> normalized(block.replaceFirst("/.*", "") + length)))
                .toList();
    }

    private static BigInteger number(InetAddress address) {
        return new BigInteger(1, address.getAddress());
    }
}
