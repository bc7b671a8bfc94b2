package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.SectionOrList;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.KeyOn;
import io.millrace.proxy.config.value.Rate;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.feature.policy.ratelimit.RateLimitConfig.Scope;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.LimitKey;
import io.millrace.proxy.traffic.policy.LimitKey.By;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The keys of {@code rate-limit}. It is a feature too, because nodes exchange their counts in the background. */
@NullMarked
public final class RateLimitSpec extends PolicyType<List<Located<Values>>, PolicyConfig> implements Feature {

    private static final Duration MAX_REFILL = Duration.ofDays(3650);

    private static final Key<Rate> RATE = Key.required("rate", Rate.type("requests"), "Sustained request rate");
    private static final Key<Integer> BURST = Key.optional(
            "burst", Scalars.whole(1, Rate.MAX_COUNT), "the number in rate", "Requests that may arrive at once");
    private static final Key<Integer> DELAY_AFTER = Key.optional(
            "delay-after",
            Scalars.whole(1, Rate.MAX_COUNT),
            "no delay",
            "Requests of a burst that pass at once. The rest of it waits, and passes at the rate");
    private static final Key<Integer> MAX_KEYS = Key.withDefault(
            "max-keys",
            Scalars.whole(100, 10_000_000),
            "50000",
            "Clients or values to keep count of. Beyond this, the least active are forgotten");

    private static final Key<Scope> SCOPE = Key.withDefault(
            "scope",
            Scalars.oneOf(Scope.class),
            "node",
            "Whether each node counts alone, or all nodes of the cluster together");

    private static final Key<List<Located<Values>>> KEY = Key.optional(
            "rate-limit",
            new SectionOrList(
                    new Section(List.of(LimitKey.BY, RATE, BURST, DELAY_AFTER, LimitKey.GROUP, SCOPE, MAX_KEYS)), 4),
            "none",
            "Respond 429 to requests above a rate. On a route, off skips the listener's" + " (http only)");

    public RateLimitSpec() {
        super(KEY, Phase.GUARD, Merge.ADD);
    }

    @Override
    public PolicyConfig build(List<Located<Values>> limits) {
        List<RateLimitConfig> all =
                limits.stream().map(each -> buildOne(each.value())).distinct().toList();
        return all.size() == 1 ? all.get(0) : new RateLimitList(all);
    }

    private static RateLimitConfig buildOne(Values limit) {
        KeyOn<By> by = LimitKey.read(limit);
        Rate rate = limit.of(RATE);
        int burst = Objects.requireNonNullElse(limit.of(BURST), rate.count());
        return new RateLimitConfig(
                by.on(),
                by.name(),
                rate.count(),
                rate.period(),
                burst,
                limit.of(MAX_KEYS),
                limit.of(SCOPE),
                limit.of(LimitKey.GROUP),
                Math.min(burst, Objects.requireNonNullElse(limit.of(DELAY_AFTER), burst)));
    }

    @Override
    public void check(Located<List<Located<Values>>> limits, Reading reading) {
        if (limits.value().isEmpty()) {
            reading.refuse(limits.spot(), "no limit (expected: at least one, or off)");
        }
        CrossChecks.present(limits.value()).forEach(limit -> checkOne(limit, reading));
    }

    private static void checkOne(Located<Values> limit, Reading reading) {
        for (Key<?> local : List.of(DELAY_AFTER, LimitKey.GROUP)) {
            if (limit.value().says(local) && limit.value().of(SCOPE) == Scope.CLUSTER) {
                reading.refuse(
                        limit.value().located(local).spot(),
                        local.name() + " beside scope: cluster (expected: one of them)");
            }
        }
        Rate rate = limit.value().of(RATE);
        Integer burst = limit.value().of(BURST);
        if (rate != null
                && burst != null
                && rate.period().dividedBy(rate.count()).multipliedBy(burst).compareTo(MAX_REFILL) > 0) {
            reading.refuse(
                    limit.value().located(BURST).spot(),
                    "burst too large (expected: at most what the rate allows in 10 years)");
        }
    }

    @Override
    public boolean usesClaims(List<Located<Values>> limits) {
        return CrossChecks.present(limits).stream()
                .anyMatch(limit -> LimitKey.read(limit.value()).on() == By.CLAIM);
    }

    @Override
    public void compile(PolicyConfig policy, PolicyContext context, PlanBuilder plan) {
        for (RateLimitConfig config : RateLimitList.in(policy)) {
            Buckets buckets = context.part(RateLimits.class).find(context.listener(), context.route(), config);
            plan.filterRequests(new RateLimiter(config, buckets, context.scope()));
        }
    }

    @Override
    public FeaturePart start(NodeContext node) {
        ClusterLimits cluster = new ClusterLimits(
                node.decisions().store().shared().reports(),
                node::clusterSecret,
                OnDemandThread.named("millrace-rate-limits"),
                NanoClock::now);
        return new RateLimits(cluster, node.health().wire().loop());
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : limitreq : write rate-limit: { rate: 10/s }");
    }
}
