package io.millrace.proxy.feature.policy.retries;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.MatchSpec;
import io.millrace.proxy.config.value.FieldsType;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import io.millrace.proxy.traffic.policy.Retries;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The keys of {@code retries}. */
@NullMarked
public final class RetriesSpec extends PolicyType<Values, RetriesConfig> {

    private static final Key<Integer> COUNT = Key.withDefault(
            "count",
            Scalars.whole(0, 10),
            "2",
            "Maximum retries after a lost connection or a listed status. Failed connects do not count");
    private static final Key<List<Located<Integer>>> STATUSES = Key.optional(
            "statuses",
            new ListType<>("statuses", Scalars.whole(400, 599), 0, 64, true),
            "none",
            "Backend statuses to retry, such as [ 502, 503 ]. 504 includes the response-head timeout");

    private static final Key<List<Located<String>>> METHODS = Key.optional(
            "methods",
            MatchSpec.METHODS,
            "only idempotent ones",
            "Further methods to retry, such as POST. Such a request may run twice. A body over 16KiB needs buffering");
    private static final Key<String> IF_HEADER = Key.optional(
            "if-header",
            FieldsType.name(),
            "none",
            "Retry the listed methods only if the request has this header, such as Idempotency-Key");
    private static final Key<Values> KEY = Key.optional(
            "retries",
            new Section(List.of(COUNT, STATUSES, METHODS, IF_HEADER)),
            "2 after a lost connection",
            "Retries of idempotent requests. A route's settings replace the listener's (http only)");

    public RetriesSpec() {
        super(KEY, Phase.FORWARDING, Merge.REPLACE);
    }

    @Override
    public RetriesConfig build(Values retries) {
        return new RetriesConfig(
                retries.of(COUNT),
                retries.items(STATUSES).stream().map(Located::value).toList(),
                retries.items(METHODS).stream().map(Located::value).toList(),
                retries.of(IF_HEADER));
    }

    @Override
    public void check(Located<Values> retries, Reading reading) {
        if (retries.value().says(IF_HEADER) && !retries.value().says(METHODS)) {
            reading.refuse(
                    retries.value().located(IF_HEADER).spot(),
                    "if-header has no effect alone (expected: also methods, such as [ POST ])");
        }
    }

    @Override
    public void compile(RetriesConfig config, PolicyContext context, PlanBuilder plan) {
        plan.retries(
                new Retries(config.count(), config.statuses(), config.methods(), config.ifHeader(), context.scope()));
    }

    @Override
    public List<String> habits() {
        return List.of(
                "listeners.retries : [0-9]+ : write retries: { count: N }",
                "listeners.retries : off|false|no|none : write retries: { count: 0 }",
                "pools : retries|proxynextupstream : write retries: { count: N } on the listener or route");
    }
}
