package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.policy.PolicyKey.Merge;
import io.millrace.proxy.config.policy.PolicyKey.Phase;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of all policies and actions in the list of features. */
@NullMarked
public final class PolicySpec {

    /** By phase, and then in the order of the list. */
    public static final List<PolicyKey<?, ?>> TYPES = Extensions.of(PolicyKey.class).stream()
            .<PolicyKey<?, ?>>map(type -> type)
            .sorted(Comparator.comparing(PolicyKey::phase))
            .toList();

    /** Actions other than {@code pool}. Like {@code pool}, one on a listener stands for a route that matches all. */
    public static final List<PolicyKey<?, ?>> ACTIONS = where(type -> type.phase() == Phase.ACTION);

    private static final List<PolicyKey<?, ?>> ALONE =
            where(type -> type.phase() == Phase.ACTION && !type.speaksFastCgi());
    private static final List<PolicyKey<?, ?>> OVER_FASTCGI = where(PolicyKey::speaksFastCgi);
    private static final List<PolicyKey<?, ?>> FORWARDING = where(type -> type.phase() == Phase.FORWARDING);
    private static final List<PolicyKey<?, ?>> OF_LISTENER = where(type -> type.merge() != Merge.ROUTE_ONLY);

    private static final Map<String, PolicyKey<?, ?>> BY_NAME =
            TYPES.stream().collect(Collectors.toMap(type -> type.key().name(), type -> type));

    private PolicySpec() {}

    /** Those of {@code types} that the owner sets, in their order. A route has far fewer keys than there are types. */
    private static List<PolicyKey<?, ?>> setBy(Values owner, List<PolicyKey<?, ?>> types) {
        List<PolicyKey<?, ?>> set = new ArrayList<>();
        owner.forEachName(name -> {
            PolicyKey<?, ?> type = BY_NAME.get(name);
            if (type != null && types.contains(type)) {
                set.add(type);
            }
        });
        if (set.size() > 1) {
            set.sort(Comparator.comparingInt(types::indexOf));
        }
        return set;
    }

    private static List<PolicyKey<?, ?>> where(Predicate<PolicyKey<?, ?>> condition) {
        return TYPES.stream().filter(condition).toList();
    }

    private static List<Key<?>> keys(List<PolicyKey<?, ?>> types, Key<?>... first) {
        return Stream.concat(Stream.of(first), types.stream().<Key<?>>map(PolicyKey::key))
                .toList();
    }

    /** {@code own}, followed by the action and policy keys of a listener. */
    static List<Key<?>> withListenerKeys(Key<?>... own) {
        return keys(OF_LISTENER, own);
    }

    /** {@code own}, followed by the action and policy keys of a route. */
    static List<Key<?>> withRouteKeys(Key<?>... own) {
        return keys(TYPES, own);
    }

    /** The keys of the actions that exclude each other, {@code pool} first. */
    public static List<Key<?>> actionKeys() {
        return keys(ALONE, RouteSpec.POOL);
    }

    /** Those of {@code keys} that a listener without HTTP cannot have. */
    static List<Key<?>> unsupported(List<Key<?>> keys, Protocol protocol) {
        List<Key<?>> supported = protocol.hasOnePool() ? List.of() : keys(where(PolicyKey::servesConnections));
        return keys.stream().filter(key -> !supported.contains(key)).toList();
    }

    /** Checks the action of a listener that routes connections by server name. */
    static void checkConnectionAction(Values listener, Reading reading) {
        for (PolicyKey<?, ?> type : ACTIONS) {
            if (type.servesConnections() && listener.says(type.key())) {
                check(type, listener, reading);
                checkActions(listener, reading);
            }
        }
    }

    static Policies listenerPolicies(Values listener) {
        return build(
                OF_LISTENER.stream()
                        .filter(type -> type.phase() != Phase.ACTION)
                        .toList(),
                listener,
                false);
    }

    /** Those of the route that a listener without routes stands for. */
    static Policies listenerAction(Values listener) {
        return build(ACTIONS, listener, false);
    }

    static Policies routePolicies(Values route) {
        List<PolicyKey<?, ?>> types = setBy(route, TYPES);
        return types.isEmpty() ? Policies.NONE : build(types, route, true);
    }

    private static Policies build(List<PolicyKey<?, ?>> types, Values owner, boolean route) {
        Map<PolicyKey<?, ?>, PolicyConfig> byType = new LinkedHashMap<>();
        for (PolicyKey<?, ?> type : types) {
            PolicyConfig config = route && owner.isOff(type.key()) ? type.off() : build(type, owner);
            if (config != null) {
                byType.put(type, config);
            }
        }
        if (byType.isEmpty() && types.stream().allMatch(type -> owner.of(type.key()) == null)) {
            return Policies.NONE;
        }
        return new Policies(
                byType, pools(null, types, owner).stream().map(Located::value).collect(Collectors.toSet()));
    }

    private static <V> @Nullable PolicyConfig build(PolicyKey<V, ?> type, Values owner) {
        V value = owner.of(type.key());
        return value == null ? null : type.build(value, owner);
    }

    /** The pools that a listener names, without those of its routes. */
    static Stream<Located<String>> listenerPools(Values listener) {
        return pools(listener.located(RouteSpec.POOL), OF_LISTENER, listener).stream();
    }

    static Stream<Located<String>> routePools(Values route) {
        return pools(route.located(RouteSpec.POOL), TYPES, route).stream();
    }

    /** The pools that get the requests of a listener or route over FastCGI: its own, and that of its mirror. */
    static List<Located<String>> fastCgiPools(Values owner) {
        return OVER_FASTCGI.stream().anyMatch(type -> owner.says(type.key()))
                ? pools(owner.located(RouteSpec.POOL), FORWARDING, owner)
                : List.of();
    }

    /** The pools that serve the clients of a listener or route. */
    public static Stream<Located<String>> actionPools(Values owner) {
        return pools(owner.located(RouteSpec.POOL), ACTIONS, owner).stream();
    }

    private static List<Located<String>> pools(
            @Nullable Located<String> first, List<PolicyKey<?, ?>> types, Values owner) {
        List<Located<String>> pools = new ArrayList<>(1);
        if (first != null) {
            pools.add(first);
        }
        for (PolicyKey<?, ?> type : setBy(owner, types)) {
            if (owner.of(type.key()) != null) {
                pools.addAll(pools(type, owner));
            }
        }
        return pools;
    }

    private static <V> List<Located<String>> pools(PolicyKey<V, ?> type, Values owner) {
        return type.pools(owner.of(type.key()));
    }

    /** @param routes at least those of the listener that have policies */
    static void checkListener(Values listener, List<Located<Values>> routes, Reading reading) {
        OF_LISTENER.forEach(type -> check(type, listener, reading));
        checkActions(listener, reading);
        checkClaims(listener, routes, reading);
    }

    /** A listener's policy may use the claims of any of its routes, and a route's those of the listener. */
    private static void checkClaims(Values listener, List<Located<Values>> routes, Reading reading) {
        if (OF_LISTENER.stream().anyMatch(type -> providesClaims(type, listener))) {
            return;
        }
        boolean provided = false;
        for (Located<Values> route : routes) {
            reading.pace();
            List<PolicyKey<?, ?>> types = setBy(route.value(), TYPES);
            if (!types.isEmpty() && types.stream().anyMatch(type -> providesClaims(type, route.value()))) {
                provided = true;
            } else {
                types.forEach(type -> refuseClaims(type, route.value(), reading));
            }
        }
        if (!provided) {
            OF_LISTENER.forEach(type -> refuseClaims(type, listener, reading));
        }
    }

    private static <V> boolean providesClaims(PolicyKey<V, ?> type, Values owner) {
        V value = owner.of(type.key());
        return value != null && type.providesClaims(value);
    }

    private static <V> void refuseClaims(PolicyKey<V, ?> type, Values owner, Reading reading) {
        Located<V> value = owner.located(type.key());
        if (value != null && value.value() != null && type.usesClaims(value.value())) {
            reading.refuse(
                    value.spot(),
                    "uses a claim, but no token is verified (expected: auth.jwt on the route or its listener)");
        }
    }

    /** Checks the policies of a route, and that it has exactly one action. */
    static void checkRoute(Located<Values> route, Reading reading) {
        setBy(route.value(), TYPES).forEach(type -> check(type, route.value(), reading));
        if (!checkActions(route.value(), reading)) {
            reading.refuse(route.spot(), new Refused("missing key", oneAction()), RouteSpec.POOL.name());
        }
    }

    private static <V> void check(PolicyKey<V, ?> type, Values owner, Reading reading) {
        if (owner.says(type.key())) {
            if (owner.of(type.key()) != null) {
                type.check(owner.located(type.key()), reading);
            }
            type.checkOwner(owner, reading);
        }
    }

    private static String oneAction() {
        return actionKeys().stream().map(Key::name).collect(Collectors.joining(", ", "one action: ", ""));
    }

    /** Returns whether there is an action. */
    private static boolean checkActions(Values owner, Reading reading) {
        List<Key<?>> given = new ArrayList<>();
        given.add(RouteSpec.POOL);
        setBy(owner, ALONE).forEach(type -> given.add(type.key()));
        given.removeIf(key -> !owner.says(key));
        if (given.size() > 1) {
            reading.refuse(
                    owner.located(given.get(1)).spot(),
                    given.get(1).name() + " beside " + given.get(0).name() + " (expected: " + oneAction() + ")");
        }
        return !given.isEmpty();
    }
}
