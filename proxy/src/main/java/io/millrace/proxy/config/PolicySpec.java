package io.millrace.proxy.config;

import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of all policies and actions. A new one needs one entry here and one branch in the plan compiler. */
@NullMarked
final class PolicySpec {

    /** Policies, in the order in which they apply. */
    private static final List<Entry<?, PolicyConfig>> POLICIES = List.of(
            routeOnly(AccessSpec.OF_ROUTE, access -> new RouteAccessConfig(AccessSpec.buildOrNull(access)))
                    .checked(AccessSpec::check),
            both(RateLimitSpec.KEY, RateLimitSpec::build)
                    .checked(RateLimitSpec::check)
                    .offAs(PolicyOff.RATE_LIMIT),
            both(AuthSpec.KEY, AuthSpec::build).checked(AuthSpec::check),
            both(BodyLimitConfig.KEY, BodyLimitConfig::new),
            both(RewriteSpec.KEY, RewriteSpec::build).checked(RewriteSpec::check),
            both(HeaderEditsSpec.REQUEST_KEY, HeaderEditsSpec::buildRequest).offAs(PolicyOff.REQUEST_HEADERS),
            routeOnly(RouteTimeoutsConfig.KEY, RouteTimeoutsConfig::build).offAs(RouteTimeoutsConfig.OFF),
            both(RetriesConfig.KEY, RetriesConfig::build),
            both(ErrorPagesSpec.ERROR_PAGES, pages -> pages),
            both(HeaderEditsSpec.RESPONSE_KEY, HeaderEditsSpec::buildResponse)
                    .checked(HeaderEditsSpec::checkResponse)
                    .offAs(PolicyOff.RESPONSE_HEADERS),
            both(CompressionSpec.COMPRESSION, CompressionSpec::build));

    /** Actions other than {@code pool}. Like {@code pool}, one on a listener stands for a route that matches all. */
    private static final List<Entry<?, ActionConfig>> ACTIONS = List.of(
            action(SplitSpec.KEY, SplitSpec::build).checked(SplitSpec::check),
            action(RedirectSpec.KEY, RedirectSpec::build).checked(RedirectSpec::check),
            action(RespondSpec.KEY, RespondSpec::build).checked(RespondSpec::check),
            action(StaticSpec.STATIC, StaticSpec::build).checked(StaticSpec::check));

    /**
     * A key, how its value becomes a record, and the rules between its values.
     *
     * @param off what a route has that sets this section to {@code off}; null if that equals leaving it out
     */
    record Entry<T, C>(
            Key<T> key,
            boolean onListener,
            Function<T, C> build,
            BiConsumer<Located<T>, Reading> check,
            @Nullable C off) {

        /** This entry with rules between its values. They are not run for a value that was refused as a whole. */
        Entry<T, C> checked(BiConsumer<Located<T>, Reading> rules) {
            return new Entry<>(key, onListener, build, rules, off);
        }

        Entry<T, C> offAs(C policy) {
            return new Entry<>(key, onListener, build, check, policy);
        }

        private Stream<C> buildFromRoute(Values route) {
            return route.isOff(key) ? Stream.ofNullable(off) : buildFrom(route);
        }

        private Stream<C> buildFrom(Values owner) {
            return Stream.ofNullable(owner.of(key)).map(build);
        }

        private void checkIn(Values owner, Reading reading) {
            if (owner.says(key) && owner.of(key) != null) {
                check.accept(owner.located(key), reading);
            }
        }
    }

    private PolicySpec() {}

    static <T> Entry<T, PolicyConfig> both(Key<T> key, Function<T, PolicyConfig> build) {
        return new Entry<>(key, true, build, (value, reading) -> {}, null);
    }

    static <T> Entry<T, PolicyConfig> routeOnly(Key<T> key, Function<T, PolicyConfig> build) {
        return new Entry<>(key, false, build, (value, reading) -> {}, null);
    }

    static <T> Entry<T, ActionConfig> action(Key<T> key, Function<T, ActionConfig> build) {
        return new Entry<>(key, true, build, (value, reading) -> {}, null);
    }

    /** {@code own}, followed by the action and policy keys of a listener. */
    static List<Key<?>> withListenerKeys(Key<?>... own) {
        return Stream.concat(Stream.of(own), ofListener().<Key<?>>map(Entry::key))
                .toList();
    }

    /** {@code own}, followed by the action and policy keys of a route. */
    static List<Key<?>> withRouteKeys(Key<?>... own) {
        return Stream.concat(Stream.of(own), ofRoute().<Key<?>>map(Entry::key)).toList();
    }

    private static Stream<Entry<?, ?>> ofListener() {
        return ofRoute().filter(Entry::onListener);
    }

    private static Stream<Entry<?, ?>> ofRoute() {
        return Stream.concat(ACTIONS.stream(), POLICIES.stream());
    }

    static Policies listenerPolicies(Values listener) {
        return new Policies(POLICIES.stream()
                .filter(Entry::onListener)
                .flatMap(entry -> entry.buildFrom(listener))
                .toList());
    }

    static Policies routePolicies(Values route) {
        return new Policies(
                POLICIES.stream().flatMap(entry -> entry.buildFromRoute(route)).toList());
    }

    /** The action of a route, or of a listener without routes. */
    static ActionConfig routeAction(Values route) {
        return ACTIONS.stream()
                .flatMap(entry -> entry.buildFrom(route))
                .findFirst()
                .orElseGet(() -> new ForwardConfig(route.of(RouteSpec.POOL)));
    }

    /** The keys of all actions, {@code pool} first. */
    static List<Key<?>> actionKeys() {
        return Stream.<Key<?>>concat(Stream.of(RouteSpec.POOL), ACTIONS.stream().map(Entry::key))
                .toList();
    }

    /** The pools that a listener or route names, without those of the listener's routes. */
    static Stream<Located<String>> namedPools(Values owner) {
        return Stream.concat(
                        Stream.of(owner.located(RouteSpec.POOL), AuthSpec.pool(owner)), SplitSpec.pools(owner).stream())
                .filter(Objects::nonNull);
    }

    static void checkListener(Values listener, Reading reading) {
        ofListener().forEach(entry -> entry.checkIn(listener, reading));
        checkActions(listener, reading);
        if (listener.says(RewriteSpec.KEY) && listener.says(ListenerSpec.ROUTES)) {
            reading.refuse(
                    listener.located(RewriteSpec.KEY).spot(), "rewrite beside routes (expected: rewrite in a route)");
        }
    }

    /** Checks the policies of a route, and that it has exactly one action. */
    static void checkRoute(Located<Values> route, Reading reading) {
        ofRoute().forEach(entry -> entry.checkIn(route.value(), reading));
        checkActions(route.value(), reading);
        if (actionKeys().stream().noneMatch(route.value()::says)) {
            reading.refuse(route.spot(), new Refused("missing key", oneAction()), RouteSpec.POOL.name());
        }
        Values match = route.value().of(RouteSpec.MATCH);
        if (match != null && match.says(MatchSpec.PATH_REGEX)) {
            refusePrefix(route.value().of(RewriteSpec.KEY), RewriteSpec.PREFIX, "regex with to", reading);
            refusePrefix(route.value().of(RedirectSpec.KEY), RedirectSpec.PREFIX, "location", reading);
        }
    }

    private static void refusePrefix(@Nullable Values section, Key<String> prefix, String instead, Reading reading) {
        if (section != null && section.says(prefix)) {
            reading.refuse(
                    section.located(prefix).spot(),
                    "prefix on a route with path-regex, which matches no prefix (expected: " + instead + ")");
        }
    }

    private static String oneAction() {
        return actionKeys().stream().map(Key::name).collect(Collectors.joining(", ", "one action: ", ""));
    }

    private static void checkActions(Values owner, Reading reading) {
        List<Key<?>> given = actionKeys().stream().filter(owner::says).toList();
        if (given.size() > 1) {
            reading.refuse(
                    owner.located(given.get(1)).spot(),
                    given.get(1).name() + " beside " + given.get(0).name() + " (expected: " + oneAction() + ")");
        } else if (owner.says(RewriteSpec.KEY) && (owner.says(RedirectSpec.KEY) || owner.says(RespondSpec.KEY))) {
            reading.refuse(
                    owner.located(RewriteSpec.KEY).spot(),
                    "rewrite has no effect on " + given.get(0).name() + " (expected: pool, split or static)");
        }
    }
}
