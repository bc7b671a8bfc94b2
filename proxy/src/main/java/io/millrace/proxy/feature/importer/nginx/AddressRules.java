package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The {@code allow} and {@code deny} directives of a block. The first that matches decides; others are allowed. */
@NullMarked
final class AddressRules {

    static final String ANY_IPV4 = "0.0.0.0/0";
    static final List<String> ANYONE = List.of(ANY_IPV4, "::/0");

    /** Without those that an earlier one covers, so that the first match is also the longest. */
    private final List<Map.Entry<Cidr, Boolean>> rules = new ArrayList<>();

    private boolean allowsOthers = true;

    AddressRules(NginxScope scope, Translation out, WorkLimit limit) {
        // The rules after one for all clients have no effect.
        scope.all("allow", "deny").forEach(Directive::readAll);
        for (Directive rule : scope.all("allow", "deny")) {
            boolean allows = rule.name().equals("allow");
            Cidr block = block(rule.arg(0));
            limit.spend(rules.size());
            if (rule.arg(0).equals("all")) {
                allowsOthers = allows;
                break;
            } else if (block == null) {
                out.refusedGuard(rule, "not an IP address or block; write the route's access by hand");
            } else if (rules.stream().noneMatch(earlier -> covers(earlier.getKey(), block))) {
                rules.add(Map.entry(block, allows));
            }
        }
        // Rules at the end that only repeat the default have no effect.
        while (!rules.isEmpty() && rules.get(rules.size() - 1).getValue() == allowsOthers) {
            rules.remove(rules.size() - 1);
        }
    }

    /** Null unless the text is an address or a block. Like nginx, this ignores bits after the prefix. */
    static @Nullable Cidr block(String text) {
        String[] parts = text.split("/", 2);
        InetAddress address = IpLiteral.parseOrNull(parts[0]);
        if (address == null || (parts.length == 2 && !parts[1].matches("[0-9]{1,3}"))) {
            return null;
        }
        int all = address.getAddress().length * 8;
        int bits = parts.length == 1 ? all : Integer.parseInt(parts[1]);
        return bits > all ? null : new Cidr(masked(address, bits), bits);
    }

    static String text(Cidr block) {
        boolean isOne = block.prefixBits() == block.network().getAddress().length * 8;
        return IpLiteral.text(block.network()) + (isOne ? "" : "/" + block.prefixBits());
    }

    /** Splits a flow by the first block that has the client, and passes each part on with that block's value. */
    static <T> void split(
            RequestFlow flow, List<Map.Entry<Cidr, T>> entries, T otherwise, BiConsumer<RequestFlow, T> next) {
        List<RequestFlow> rest = List.of(flow);
        for (int from = 0, to = 0; from < entries.size(); from = to) {
            T value = entries.get(from).getValue();
            while (to < entries.size() && entries.get(to).getValue().equals(value)) {
                to++;
            }
            RequestCheck source = RequestCheck.source(entries.subList(from, to).stream()
                    .map(entry -> text(entry.getKey()))
                    .toList());
            RequestFlow.Split split = new RequestFlow.Split();
            rest.forEach(each -> split.add(each.split(source)));
            split.yes().forEach(each -> next.accept(each, value));
            rest = split.no();
        }
        rest.forEach(each -> next.accept(each, otherwise));
    }

    /** Splits a flow by whether a rule allows the client; {@code satisfy any} takes no match for a denial. */
    static void splitByAllowance(RequestFlow flow, NginxScope scope, BiConsumer<RequestFlow, Boolean> next) {
        List<Map.Entry<Cidr, Boolean>> entries = new ArrayList<>();
        boolean otherwise = false;
        for (Directive rule : scope.all("allow", "deny")) {
            Cidr block = block(rule.arg(0));
            if (block == null) {
                otherwise = rule.arg(0).equals("all") && rule.name().equals("allow");
                break;
            }
            entries.add(Map.entry(block, rule.name().equals("allow")));
        }
        split(flow, entries, otherwise, next);
    }

    void denyIpv4() {
        Cidr all = Objects.requireNonNull(block(ANY_IPV4));
        rules.removeIf(rule -> covers(all, rule.getKey()));
        if (allowsOthers) {
            rules.add(Map.entry(all, false));
        } else if (blocks(true).isEmpty()) {
            rules.clear();
        }
    }

    boolean deniesAll() {
        return rules.isEmpty() && !allowsOthers;
    }

    /** The value of {@code access}; null if all clients are allowed. */
    @Nullable
    Mapping toAccess() {
        List<String> allow = blocks(true);
        List<String> deny = blocks(false);
        if (deniesAll()) {
            return Mapping.of("deny", ANYONE);
        }
        if (allowsOthers && !allow.isEmpty()) {
            ANYONE.stream()
                    .filter(all -> !deny.contains(all) && !allow.contains(all))
                    .forEach(allow::add);
        }
        return rules.isEmpty()
                ? null
                : Mapping.of("allow", allow.isEmpty() ? null : allow).put("deny", deny.isEmpty() ? null : deny);
    }

    private List<String> blocks(boolean allowed) {
        return rules.stream()
                .filter(rule -> rule.getValue() == allowed)
                .map(rule -> text(rule.getKey()))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static boolean covers(Cidr outer, Cidr inner) {
        return outer.prefixBits() <= inner.prefixBits()
                && masked(inner.network(), outer.prefixBits()).equals(outer.network());
    }

    private static InetAddress masked(InetAddress address, int bits) {
        byte[] bytes = address.getAddress();
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] &= (byte) (0xff00 >> Math.max(0, Math.min(8, bits - 8 * i)));
        }
        return IpLiteral.ofBytes(bytes);
    }
}
