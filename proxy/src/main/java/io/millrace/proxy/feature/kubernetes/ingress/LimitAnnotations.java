package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.config.value.Cidr;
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

    /** In the order of ingress-nginx. As there, the host's rules count only for a path without any. */
    SourceRules sources(Snippet ofHost) throws InvalidException {
        List<SourceRules.Rule> rules = new ArrayList<>();
        List<Cidr> allow = blocks(either("allowlist-source-range", "whitelist-source-range"));
        blocks("denylist-source-range").forEach(block -> rules.add(new SourceRules.Rule(block, false)));
        allow.forEach(block -> rules.add(new SourceRules.Rule(block, true)));
        rules.addAll(allow.isEmpty() ? annotations.snippet(Snippet.OF_PATH).access() : SourceRules.rules("all", false));
        return new SourceRules(rules.isEmpty() ? ofHost.access() : rules);
    }

    List<String> exemptSources() throws InvalidException {
        return SourceRules.texts(blocks(either("limit-allowlist", "limit-whitelist")));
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
            return items.stream().map(SourceRules::block).distinct().toList();
        } catch (IllegalArgumentException e) {
            throw annotations.invalid(name, expected);
        }
    }

    /** The listener's own limit, if it has one, is both the default and the maximum. */
    Map<String, Object> body(@Nullable Long ofListener) throws InvalidException {
        long bytes = annotations.has("proxy-body-size")
                ? annotations.bytes("proxy-body-size")
                : ofListener == null ? DEFAULT_BODY_BYTES : 0;
        return bytes == 0 || (ofListener != null && bytes >= ofListener) ? Map.of() : Map.of("max-body", bytes);
    }

    /** A route's rate would replace the listener's, so that one stays. */
    Map<String, Object> responseRate(ListenerConfig listener) throws InvalidException {
        long kibibytes = annotations.number("limit-rate", 0);
        if (kibibytes == 0
                || listener.policies().all().stream()
                        .anyMatch(policy -> policy.describe().startsWith("response-rate"))) {
            return Map.of();
        }
        long after = Math.min(annotations.number("limit-rate-after", 0), 1 << 20);
        return Map.of("response-rate", Map.of("rate", kibibytes * 8192 / 1000 + "kbit", "after", after + "KiB"));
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
