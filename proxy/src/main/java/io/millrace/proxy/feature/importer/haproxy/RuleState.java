package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the rules so far have done to a set of requests. A rule changes only a copy. */
@NullMarked
final class RuleState {

    /** A variable holds a sample of the request as it was then. The sample is null if it is not known. */
    record Variable(@Nullable SampleExpression sample, RuleState then) {}

    /**
     * The key and the stick table of a track-sc rule.
     *
     * @param table null if a rate-limit cannot count that way
     * @param perRequest whether it runs for each request, which HAProxy then counts as a connection
     */
    record Tracker(SampleExpression key, @Nullable ProxySection table, boolean perRequest) {}

    /** The edits of responses with these statuses; of all, if there are none. With ifMissing, they are defaults. */
    record ResponseEdits(List<String> statuses, HeaderChanges changes, boolean ifMissing) {}

    final Map<String, Variable> variables = new HashMap<>();
    final Map<String, Tracker> trackers = new HashMap<>();
    final Map<Criterion, Boolean> assumed = new HashMap<>();
    final List<ResponseEdits> responseEdits = new ArrayList<>();
    final Set<String> usedCaches = new HashSet<>();
    final Mapping policies = new Mapping();
    final Mapping params = new Mapping();
    HeaderChanges headers = HeaderChanges.NONE;

    @Nullable
    PathRewrite rewrite;

    @Nullable
    ProxySection backend;

    /** The route's action, once it is decided; empty to reject the connection. */
    @Nullable
    Mapping action;

    RuleState copy() {
        RuleState copy = new RuleState();
        copy.variables.putAll(variables);
        copy.trackers.putAll(trackers);
        copy.assumed.putAll(assumed);
        copy.responseEdits.addAll(responseEdits);
        copy.usedCaches.addAll(usedCaches);
        copy.policies.putAll(policies);
        copy.params.putAll(params);
        copy.headers = headers;
        copy.rewrite = rewrite;
        copy.backend = backend;
        copy.action = action;
        return copy;
    }
}
