package io.millrace.proxy.config;

import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The request headers that a listener fills from a login, so that no client may send them. Names are in lower case.
 *
 * @param everywhere those of the file, which hold for the whole listener
 * @param byRoute further ones by route label, from the logins of tenants
 */
@NullMarked
public record LoginHeadersConfig(Set<String> everywhere, Map<String, Set<String>> byRoute) {

    public static final LoginHeadersConfig NONE = new LoginHeadersConfig(Set.of(), Map.of());

    private static final Set<String> CREDENTIALS = Set.of("authorization", "cookie", "x-api-key", "x-auth-token");

    public LoginHeadersConfig {
        everywhere = Set.copyOf(everywhere);
        byRoute = Map.copyOf(byRoute);
    }

    public static LoginHeadersConfig of(Policies listener, List<RouteConfig> routes) {
        List<PolicyConfig> policies = new ArrayList<>(listener.all());
        for (RouteConfig route : routes) {
            if (!route.policies().byType().isEmpty()) {
                policies.addAll(route.policies().all());
            }
        }
        return new LoginHeadersConfig(filledBy(policies, Set.of()), Map.of());
    }

    /** Whether a client logs in with this header. Its receiver verifies it, so the client may send it. */
    public static boolean isCredential(String name) {
        return CREDENTIALS.contains(name.toLowerCase(Locale.ROOT));
    }

    /**
     * A tenant's login covers only the routes to its own backends, so that it cannot remove headers from another's requests.
     *
     * @param backendOf gives the same name to pools that have the same servers
     */
    public LoginHeadersConfig withTenants(List<RouteConfig> routes, UnaryOperator<String> backendOf) {
        Map<String, Set<String>> byBackend = new HashMap<>();
        for (RouteConfig route : routes) {
            Set<String> own = filledBy(route.policies().all(), everywhere);
            if (!own.isEmpty()) {
                route.action().pools().forEach(pool -> addAll(byBackend, backendOf.apply(pool), own));
            }
        }
        if (byBackend.isEmpty()) {
            return this;
        }
        Map<String, Set<String>> byLabel = new HashMap<>();
        for (RouteConfig route : routes) {
            route.action().pools().stream()
                    .flatMap(pool -> Stream.ofNullable(byBackend.get(backendOf.apply(pool))))
                    .forEach(names -> addAll(byLabel, route.label(), names));
        }
        return new LoginHeadersConfig(everywhere, byLabel);
    }

    private static void addAll(Map<String, Set<String>> sets, String key, Set<String> names) {
        sets.computeIfAbsent(key, unused -> new HashSet<>()).addAll(names);
    }

    /** Those beyond {@code known}. A header that is made from one of them counts too, hence the rounds. */
    private static Set<String> filledBy(Iterable<PolicyConfig> policies, Set<String> known) {
        Set<String> found = new HashSet<>();
        int before;
        do {
            before = found.size();
            for (PolicyConfig policy : policies) {
                for (String name : policy.loginHeaders(read -> known.contains(read) || found.contains(read))) {
                    String lowerCase = name.toLowerCase(Locale.ROOT);
                    if (!isCredential(lowerCase) && !known.contains(lowerCase)) {
                        found.add(lowerCase);
                    }
                }
            }
        } while (found.size() > before);
        return found;
    }
}
