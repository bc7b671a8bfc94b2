package io.millrace.proxy.traffic.guard;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.route.PathRegexes;
import io.millrace.proxy.config.route.RouteConditions;
import io.millrace.proxy.traffic.policy.TargetConditions;
import io.millrace.proxy.traffic.route.GuardDemand;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteScope;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The scope of a route of the configuration. All other scopes of its table are of this class too.
 *
 * <p>Threading: any thread. The tests are built at first use; a race builds equal ones twice.
 */
@NullMarked
public final class ConfiguredScope implements RouteScope {

    private record Test(LoosePath path, Predicate<RouteRequest> others) {}

    private final RouteConfig config;
    private final Policies listener;
    private final MatchConfig match;
    private final Function<MatchConfig, Predicate<RouteRequest>> compiler;
    private @Nullable Test test;
    private @Nullable List<Test> exclusions;

    /**
     * Builds nothing yet.
     *
     * @param match that of the route; in the default order, with one of its paths only
     * @param compiler gives the test of all conditions of a match
     */
    public ConfiguredScope(
            RouteConfig config,
            Policies listener,
            MatchConfig match,
            Function<MatchConfig, Predicate<RouteRequest>> compiler) {
        this.config = config;
        this.listener = listener;
        this.match = match;
        this.compiler = compiler;
    }

    private Test test() {
        Test known = test;
        if (known == null) {
            // The table has found the host. Backends run the handler of GET for HEAD.
            known = new Test(
                    new LoosePath(match),
                    compiler.apply(match.withoutPaths().withoutHosts().withHead()));
            test = known;
        }
        return known;
    }

    private LoosePath path() {
        return test().path();
    }

    @Override
    public List<String> stems() {
        return PathGlobs.loose(match).stems();
    }

    @Override
    public boolean hasOtherSpellings() {
        return match.testsPath() || match.omitsHead();
    }

    @Override
    public boolean hasConditions() {
        return match.hasConditions();
    }

    @Override
    public boolean mayCover(RouteRequest request) {
        return path().mayMatch(request);
    }

    @Override
    public boolean covers(RouteRequest request) {
        return path().matches(request) && test().others().test(request);
    }

    @Override
    public boolean excludes(RouteRequest request) {
        if (match.not().isEmpty()) {
            return false;
        }
        List<Test> known = exclusions;
        if (known == null) {
            known = List.copyOf(match.not().stream()
                    .filter(excluded -> excluded.testsPath() || excluded.omitsHead())
                    .map(excluded -> new Test(
                            new LoosePath(excluded),
                            compiler.apply(excluded.withoutPaths().withHead())))
                    .toList());
            exclusions = known;
        }
        for (int i = 0; i < known.size(); i++) {
            if (known.get(i).path().matches(request) && known.get(i).others().test(request)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public List<String> pools() {
        return config.action().pools();
    }

    @Override
    public boolean sharesBackends(RouteScope other) {
        return GuardExemptions.shareBackends(config, ((ConfiguredScope) other).config);
    }

    @Override
    public GuardDemand inOverlap(RouteScope taker) {
        return demand(GuardExemptions.inOverlap(((ConfiguredScope) taker).config, config), false, List.of());
    }

    @Override
    public GuardDemand inOtherSpelling(RouteScope scope) {
        ConfiguredScope taker = (ConfiguredScope) scope;
        Map<PolicyKey<?, ?>, PolicyConfig> guards = GuardExemptions.inOtherSpelling(taker.config, config, listener);
        return demand(
                guards, guards.values().stream().anyMatch(PolicyConfig::decidesByPath), taker.otherSpellingsOf(this));
    }

    private GuardDemand demand(Map<PolicyKey<?, ?>, PolicyConfig> guards, boolean ambiguous, List<String> spellings) {
        // A key stands for the check of the listener's policy.
        Set<Object> checks = new HashSet<>(guards.keySet());
        Set<@Nullable Object> pageChecks = new HashSet<>();
        for (PolicyConfig guard : guards.values()) {
            checks.add(guard.check(config.match()));
            pageChecks.add(guard.pageCheck(config.match()));
        }
        return new GuardDemand(
                Set.copyOf(guards.keySet()),
                guards.keySet().stream().anyMatch(type -> type.phase() == PolicyKey.Phase.ACTION),
                ambiguous,
                common(config.checks(listener), checks),
                common(config.pageChecks(), pageChecks),
                spellings);
    }

    private static Set<Object> common(Set<Object> all, Set<?> wanted) {
        return all.stream().filter(wanted::contains).collect(Collectors.toUnmodifiableSet());
    }

    @Override
    public boolean isExact() {
        return match.paths().size() == 1 && match.paths().get(0).startsWith("=") && !match.hasAsterisk();
    }

    /** An expression is judged by sample paths. */
    @Override
    public boolean isWithin(RouteScope scope) {
        ConfiguredScope other = (ConfiguredScope) scope;
        if (!RouteConditions.of(match).imply(RouteConditions.of(other.match))) {
            return false;
        }
        if (!other.match.testsPath()) {
            return true;
        }
        List<String> samples = samples();
        return !samples.isEmpty() && samples.stream().allMatch(other.path()::matches);
    }

    private List<String> samples() {
        if (!match.pathRegexes().isEmpty()) {
            return PathRegexes.samples(match.pathRegexes().get(0));
        }
        String path = match.paths().isEmpty() ? "/" : literal(match.paths().get(0));
        String prefix = withoutFinalSlash(path);
        return List.of(path, prefix + "/x", prefix + "/y/z.z");
    }

    /** The starts of its paths that spell a path of the other differently, as {@code /Admin} does {@code /admin}. */
    private List<String> otherSpellingsOf(ConfiguredScope other) {
        PathGlobs globs = PathGlobs.asWritten(other.match);
        Predicate<RouteRequest> asWritten = request -> globs.matches(request)
                && (other.match.pathRegexes().isEmpty()
                        || other.match.pathRegexes().stream().anyMatch(request::pathHas));
        return Stream.concat(
                        match.paths().stream().map(path -> path.startsWith("=") ? path : withoutFinalSlash(path)),
                        match.pathPrefixes().stream())
                .map(this::literal)
                .filter(path ->
                        path.length() > 1 && other.path().matches(path) && !asWritten.test(LoosePath.lookingAt(path)))
                .toList();
    }

    private String literal(String path) {
        return TargetConditions.view(match).configured(path.startsWith("=") ? path.substring(1) : path);
    }

    private static String withoutFinalSlash(String path) {
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }
}
