package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Source ranges, and the limits on bodies and rates. None of its keys is ever {@code off}, which would lift the listener's. */
@NullMarked
record LimitAnnotations(Annotations annotations, ObjectKey ingress) {

    private static final long DEFAULT_BODY_BYTES = 1 << 20;
    private static final int MAX_BLOCKS = 1000;

    Map<String, Object> access() throws InvalidException {
        List<Cidr> allow = blocks(either("allowlist-source-range", "whitelist-source-range"));
        List<Cidr> deny = blocks("denylist-source-range");
        if (allow.isEmpty()) {
            return deny.isEmpty() ? Map.of() : Map.of("access", Map.of("deny", texts(deny)));
        }
        // In nginx any denied block wins, and in Millrace the longest prefix.
        List<Cidr> left = allow.stream()
                .filter(block -> deny.stream().noneMatch(other -> covers(other, block)))
                .toList();
        return Map.of(
                "access",
                left.isEmpty()
                        ? Map.of("deny", List.of("0.0.0.0/0", "::/0"))
                        : Map.of("allow", texts(left), "deny", texts(deny)));
    }

    List<String> exemptSources() throws InvalidException {
        return texts(blocks(either("limit-allowlist", "limit-whitelist")));
    }

    private String either(String name, String alias) throws InvalidException {
        if (annotations.has(name) && annotations.has(alias) && !blocks(name).equals(blocks(alias))) {
            throw annotations.invalid(alias, "the same as " + name);
        }
        return annotations.has(name) ? name : alias;
    }

    private List<Cidr> blocks(String name) throws InvalidException {
        List<String> items = annotations.list(name, "");
        String expected = "1 to " + MAX_BLOCKS + " addresses or blocks such as 10.0.0.0/8";
        if (annotations.has(name) && (items.isEmpty() || items.size() > MAX_BLOCKS)) {
            throw annotations.invalid(name, expected);
        }
        try {
            return items.stream().map(LimitAnnotations::block).distinct().toList();
        } catch (IllegalArgumentException e) {
            throw annotations.invalid(name, expected);
        }
    }

    /** As in ingress-nginx, 10.1.2.3/8 means 10.0.0.0/8. */
    private static Cidr block(String text) {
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

    private static boolean covers(Cidr outer, Cidr inner) {
        return outer.prefixBits() <= inner.prefixBits()
                && widened(inner, outer.prefixBits()).equals(outer);
    }

    private static List<String> texts(List<Cidr> blocks) {
        return blocks.stream().map(Cidr::toString).toList();
    }

    /** The listener's own limit, if it has one, is both the default and the maximum. */
    Map<String, Object> body(@Nullable Long ofListener) throws InvalidException {
        long bytes = annotations.has("proxy-body-size")
                ? annotations.bytes("proxy-body-size")
                : ofListener == null ? DEFAULT_BODY_BYTES : 0;
        return bytes == 0 || (ofListener != null && bytes >= ofListener) ? Map.of() : Map.of("max-body", bytes);
    }

    /** All routes of one Ingress count together, and with those of no other. */
    Map<String, Object> rates() throws InvalidException {
        Map<String, Object> keys = new HashMap<>();
        int connections = annotations.number("limit-connections", 0);
        if (connections > 0) {
            keys.put("concurrency-limit", Map.of("max", connections, "group", ObjectNames.of(ingress, 0)));
        }
        long multiplier = annotations.number("limit-burst-multiplier", 0);
        List<Object> limits = new ArrayList<>();
        for (String unit : List.of("s", "m")) {
            int rate = annotations.number("limit-rp" + unit, 0);
            if (rate > 0) {
                // nginx does not count the first request in its burst.
                long burst = rate * (multiplier == 0 ? 5 : multiplier) + 1;
                limits.add(Map.of(
                        "rate", rate + "/" + unit, "burst", burst, "group", ObjectNames.of(ingress, limits.size())));
            }
        }
        if (!limits.isEmpty()) {
            keys.put("rate-limit", limits);
        }
        return keys;
    }
}
