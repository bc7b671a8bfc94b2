package io.millrace.proxy.feature.policy.maxbody;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Keywords;
import io.millrace.proxy.config.schema.Quantities;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Tag;

/** The key {@code max-body}. */
@NullMarked
public final class BodyLimitSpec extends PolicyType<Long, BodyLimitConfig> {

    private static final long MAX_BYTES = 1L << 40;
    private static final String EXPECTED = "off or a size 1..1024GiB such as 64KiB, 50MiB";

    private static final Key<Long> KEY = Key.optional(
            "max-body",
            new ScalarType<>(
                    EXPECTED,
                    Set.of(Tag.INT, Tag.STR),
                    Scalars.wordOr("off", Scalars.size("1", "1024GiB").form()),
                    text -> Keywords.is(text, "off")
                            ? BodyLimitConfig.UNLIMITED
                            : Scalars.inRange(Quantities.bytes(text, EXPECTED), 1, MAX_BYTES, EXPECTED)),
            "no limit",
            "Largest request body; larger ones get 413. A route's value replaces the listener's (http only)");

    public BodyLimitSpec() {
        super(KEY, Phase.REQUEST, Merge.REPLACE);
    }

    @Override
    public BodyLimitConfig build(Long bytes) {
        return new BodyLimitConfig(bytes);
    }

    @Override
    public void compile(BodyLimitConfig config, PolicyContext context, PlanBuilder plan) {
        if (config.bytes() != BodyLimitConfig.UNLIMITED) {
            BodyLimit limit = new BodyLimit(config.bytes(), context.scope().counter("max-body", "rejected"));
            plan.filterRequests(limit);
            plan.bodyStage(limit);
        }
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : clientmaxbodysize : write max-body");
    }
}
