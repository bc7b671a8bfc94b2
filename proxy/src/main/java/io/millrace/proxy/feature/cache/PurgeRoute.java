package io.millrace.proxy.feature.cache;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.Decisions;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code POST /cache/purge}. */
@NullMarked
final class PurgeRoute {

    static final String PATH = "/cache/purge";

    private static final Logger LOG = LoggerFactory.getLogger(PurgeRoute.class);

    /** A request to remove cached responses. */
    record PurgeRequest(
            @JsonPropertyDescription("The start of the URLs, such as https://example.com/a/; /a/ for all hosts")
            @Nullable
            String prefix,

            @JsonPropertyDescription("Reason for the log; may be missing") @Nullable
            String reason,

            @JsonPropertyDescription(Scoped.DESCRIPTION) @Nullable
            OverrideScope scope)
            implements Scoped {}

    /** What a purge has done. */
    record PurgeResult(
            @JsonPropertyDescription("As it was matched, without a scheme")
            String prefix,

            @JsonPropertyDescription("Responses removed on this node")
            long removed,

            List<String> warnings) {}

    private PurgeRoute() {}

    static Route of(NodeContext node) {
        return Route.post(
                PATH,
                "Remove the cached responses whose URL has a prefix",
                PurgeRequest.class,
                PurgeResult.class,
                call -> purge(node.part(NodeCache.class), node.decisions().store(), call));
    }

    private static Answer purge(NodeCache cache, Decisions decisions, Call call) throws Problem {
        PurgeRequest request = call.body(PurgeRequest.class);
        if (request == null || request.prefix() == null) {
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST, "no prefix (expected: the start of a URL, or / for everything)");
        }
        UrlPrefix prefix;
        try {
            prefix = UrlPrefix.parse(request.prefix());
        } catch (IllegalArgumentException invalid) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, invalid.getMessage());
        }
        Origin origin = Steering.origin(call, request.reason());
        Purges.Purged purged;
        try {
            purged = cache.purge(prefix, origin, request.scope());
        } catch (DecisionRefusedException refused) {
            throw new Problem(HttpResponseStatus.CONFLICT, refused.getMessage());
        }
        LOG.info("admin: purged {} from the cache, responses removed: {}, by {}", prefix, purged.removed(), origin);
        List<String> warnings = new ArrayList<>();
        if (cache.activeStore() == null) {
            warnings.add("no route of this node has a cache");
        }
        if (request.scope() == null && decisions.inCluster() && decisions.defaultScope() == OverrideScope.NODE) {
            warnings.add("the other nodes keep their responses; use --scope cluster to purge them too");
        }
        return Scoped.respond(purged.delivery(), new PurgeResult(prefix.toString(), purged.removed(), warnings));
    }
}
