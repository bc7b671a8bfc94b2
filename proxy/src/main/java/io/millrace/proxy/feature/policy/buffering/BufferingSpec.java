package io.millrace.proxy.feature.policy.buffering;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.KeepingOff;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Keywords;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Quantities;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.traffic.policy.Buffering;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Tag;

/** The keys of the policy {@code buffering}. */
@NullMarked
public final class BufferingSpec extends PolicyType<Optional<Values>, BufferingConfig> {
    private static final long DEFAULT_BYTES = 1L << 30;

    /** What a FastCGI route buffers of a request even with {@code off}. It normally stays in memory. */
    private static final long MIN_FASTCGI_BYTES = 1L << 20;

    private static final String EXPECTED = "on, off or a size 1KiB..1024GiB such as 100MiB";
    private static final ScalarType<Long> LIMIT = new ScalarType<>(
            EXPECTED,
            Set.of(Tag.INT, Tag.STR, Tag.BOOL),
            ConfigSchema.anyOf(
                    Keywords.schema(List.of("on", "off")),
                    Scalars.size("1KiB", "1024GiB").form()),
            BufferingSpec::limit);
    private static final Key<Long> REQUEST = Key.withDefault(
            "request",
            LIMIT,
            "on",
            "How much of a request's body is read before an endpoint is chosen; on is 1GiB. The rest is streamed");
    private static final Key<Long> RESPONSE = Key.withDefault(
            "response",
            LIMIT,
            "on",
            "How much of a response is stored for a slow client; on is 1GiB. The rest is streamed");
    private static final Key<Optional<Values>> KEY = Key.optional(
            "buffering",
            new KeepingOff(new OffOr(new Section(List.of(REQUEST, RESPONSE)))),
            "off, or on with fastcgi; for a route, the listener's",
            "Store bodies, so that slow clients hold no backend (http only)");

    public BufferingSpec() {
        super(KEY, Phase.FORWARDING, Merge.REPLACE);
    }

    private static long limit(String text) throws Refused {
        if (Keywords.is(text, "off")) {
            return 0;
        }
        return Keywords.is(text, "on")
                ? DEFAULT_BYTES
                : Scalars.inRange(Quantities.bytes(text, EXPECTED), 1024, 1L << 40, EXPECTED);
    }

    /** How many routes have buffering. */
    static long routes(Config config) {
        BufferingSpec type = Extensions.of(BufferingSpec.class).get(0);
        return config.listeners().stream()
                .flatMap(listener -> listener.routes().stream()
                        .filter(route -> type.effective(route.policies(), listener.policies()) != null))
                .count();
    }

    @Override
    public BufferingConfig build(Optional<Values> buffering) {
        return buffering
                .map(on -> new BufferingConfig(on.of(REQUEST), on.of(RESPONSE)))
                .orElse(new BufferingConfig(0, 0));
    }

    /** PHP needs the length of a body first, and would run a script with the part of one that a client has abandoned. */
    @Override
    public @Nullable BufferingConfig effective(Policies route, Policies listener) {
        BufferingConfig set = route.mergedWith(listener, this);
        if (!route.speaksFastCgi() || (set != null && set.requestBytes() > 0)) {
            return set;
        }
        return route.byType().containsKey(this) || listener.byType().containsKey(this)
                ? new BufferingConfig(MIN_FASTCGI_BYTES, set == null ? 0 : set.responseBytes())
                : new BufferingConfig(DEFAULT_BYTES, DEFAULT_BYTES);
    }

    @Override
    public void compile(BufferingConfig config, PolicyContext context, PlanBuilder plan) {
        PolicyScope scope = context.scope();
        plan.buffering(new Buffering(
                config.requestBytes(),
                config.responseBytes(),
                context.part(BufferingPart.class).disk,
                withoutAction(context),
                scope.counter(KEY.name(), "request"),
                scope.counter(KEY.name(), "response"),
                scope.counter(KEY.name(), "overflow")));
    }

    /** An upload holds no endpoint, so after a switch to another pool the old one looks idle, and may be stopped. */
    private static Object withoutAction(PolicyContext context) {
        Policies own = Objects.requireNonNull(context.route()).policies();
        List<List<Object>> policies = Stream.concat(
                        own.inheritedFrom(context.listenerPolicies()).values().stream(), own.all().stream())
                .map(policy -> List.of(
                        policy instanceof ActionConfig ? "" : policy.describe(),
                        policy.requestEdits(),
                        policy.protects() ? policy.check(context.match()) : ""))
                // Of an action, only the choice of a script counts, which a request takes along.
                .filter(parts -> parts.stream().anyMatch(part -> !part.equals("")))
                .toList();
        return List.of(context.match(), policies);
    }

    @Override
    public List<String> habits() {
        return List.of(
                "listeners : proxybuffering|proxyrequestbuffering|httpbufferrequest : write buffering: on",
                "pools : buffering : write buffering: on on the listener or route");
    }
}
