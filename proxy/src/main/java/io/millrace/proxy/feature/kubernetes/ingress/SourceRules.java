package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** nginx's {@code allow} and {@code deny}: the first rule that has the client decides. */
@NullMarked
final class SourceRules {

    record Rule(Cidr block, boolean allows) {}

    private static final List<Cidr> ALL = List.of(Cidr.parse("0.0.0.0/0"), Cidr.parse("::/0"));

    private final List<Cidr> allowed = new ArrayList<>();
    private final List<Cidr> denied = new ArrayList<>();

    /** How many denied blocks precede the last allowed one. */
    private int exceptions;

    SourceRules(List<Rule> rules) {
        Set<Rule> earlier = new HashSet<>();
        Set<Integer> lengths = new HashSet<>();
        for (Rule rule : rules) {
            // Without the overruled rules, the first match is also the longest, which Millrace takes.
            if (lengths.stream()
                    .noneMatch(bits -> bits <= rule.block().prefixBits()
                            && earlier.contains(new Rule(widened(rule.block(), bits), !rule.allows())))) {
                earlier.add(rule);
                lengths.add(rule.block().prefixBits());
                (rule.allows() ? allowed : denied).add(rule.block());
                exceptions = rule.allows() ? denied.size() : exceptions;
            }
        }
    }

    /** The text is an address, a block or {@code all}. */
    static List<Rule> rules(String text, boolean allows) throws InvalidException {
        try {
            return (text.equals("all") ? ALL : List.of(block(text)))
                    .stream().map(block -> new Rule(block, allows)).toList();
        } catch (IllegalArgumentException e) {
            throw new InvalidException("not an address, a block or all");
        }
    }

    /** The keys of a route. */
    Map<String, Object> access() {
        if (allowed.isEmpty()) {
            return denied.isEmpty() ? Map.of() : Map.of("access", Map.of("deny", texts(denied)));
        }
        List<Cidr> allow = new ArrayList<>(allowed);
        ALL.stream().filter(all -> !denied.contains(all)).forEach(allow::add);
        List<Cidr> deny = denied.stream().filter(block -> !ALL.contains(block)).toList();
        return Map.of("access", Map.of("allow", texts(allow), "deny", texts(deny)));
    }

    boolean allowsSome() {
        return !allowed.isEmpty();
    }

    /** Divides a match by whether a rule allows the client. */
    void split(Map<String, Object> match, Condition.Branch ifAllowed, Condition.Branch otherwise)
            throws InvalidException {
        var excepted = new Condition("source", texts(denied.subList(0, exceptions)), false);
        new Condition("source", texts(allowed), false)
                .split(
                        match,
                        exceptions == 0 ? ifAllowed : listed -> excepted.split(listed, otherwise, ifAllowed),
                        otherwise);
    }

    /** As in ingress-nginx, 10.1.2.3/8 means 10.0.0.0/8. */
    static Cidr block(String text) {
        String[] parts = text.split("/", 2);
        return parts.length == 2 && parts[1].matches("[0-9]{1,3}")
                ? widened(Cidr.parse(parts[0]), Integer.parseInt(parts[1]))
                : Cidr.parse(text);
    }

    private static Cidr widened(Cidr block, int prefixBits) {
        byte[] bytes = block.network().getAddress();
        for (int at = prefixBits / Byte.SIZE; at < bytes.length; at++) {
            bytes[at] = (byte) (bytes[at] & (0xff00 >> Math.max(0, prefixBits - at * Byte.SIZE)));
        }
        return new Cidr(IpLiteral.ofBytes(bytes), prefixBits);
    }

    static List<String> texts(List<Cidr> blocks) {
        return blocks.stream().map(Cidr::toString).distinct().toList();
    }
}
