package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The names of the pools of one Service port. Cookies are signed with them, so they must be the same in every release. */
@NullMarked
record PoolNames(ObjectKey service, int port) {

    private static final int VARIANT_LENGTH = 8;
    private static final int MAX_RECENT = 16;

    /** The latest pools with one Service port and cookie name. This memory lasts while there is any such pool. */
    private record Recent(String plainName) implements Inputs.Query<Deque<String>> {

        @Override
        public Deque<String> compute(Inputs inputs) {
            return new ArrayDeque<>();
        }
    }

    /** @param use empty for requests without a policy; otherwise what sets the pool apart, such as {@code .tcp} */
    String of(Map<String, Object> keys, String use) {
        Map<String, Object> named = new HashMap<>(keys);
        // As in ingress-nginx, the users of a Service port share its load-balance.
        named.remove("balance");
        return ObjectNames.shortened(service.namespace() + "." + service.name() + "." + port + use + variant(named));
    }

    /** The names of a pool with no setting but the cookie's name, and without timeouts; empty if it has no cookie. */
    List<String> forCookies(Map<String, Object> keys) {
        if (!(keys.get("affinity") instanceof Map<?, ?> affinity
                && affinity.get("cookie") instanceof Map<?, ?> cookie)) {
            return List.of();
        }
        var plain =
                Map.of("name", String.valueOf(cookie.get("name")), "path", "/", "same-site", "lax", "secure", "auto");
        Map<String, Object> withoutTimeouts = new HashMap<>(keys);
        withoutTimeouts.remove("timeouts");
        return Stream.of(Map.<String, Object>of("affinity", Map.of("cookie", plain)), withoutTimeouts)
                .map(each -> of(each, ""))
                .distinct()
                .toList();
    }

    /**
     * All names whose cookies a pool accepts. Its own goes first and signs, because release 0.4.0 accepts no other.
     *
     * @param simpler from {@link #forCookies}
     */
    static List<String> accepted(Inputs inputs, String own, List<String> simpler) {
        Deque<String> recent = inputs.get(new Recent(simpler.get(0)));
        if (!recent.contains(own)) {
            recent.addFirst(own);
        }
        if (recent.size() > MAX_RECENT) {
            recent.removeLast();
        }
        return Stream.of(List.of(own), simpler, List.copyOf(recent))
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    private static String variant(Map<String, Object> keys) {
        return keys.isEmpty()
                ? ""
                : keys.equals(ServicePool.HTTP2)
                        ? ".h2"
                        : "." + ObjectNames.hash(sorted(keys).toString()).substring(0, VARIANT_LENGTH);
    }

    private static Object sorted(Object value) {
        if (!(value instanceof Map<?, ?> map)) {
            return value;
        }
        Map<Object, Object> copy = new TreeMap<>();
        map.forEach((key, member) -> copy.put(key, sorted(member)));
        return copy;
    }
}
