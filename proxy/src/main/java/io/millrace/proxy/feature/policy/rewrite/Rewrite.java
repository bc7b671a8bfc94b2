package io.millrace.proxy.feature.policy.rewrite;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.DotSegments;
import io.millrace.proxy.traffic.policy.Escaping;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PathChange;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.PrefixChange;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.policy.TargetConditions;
import io.millrace.proxy.traffic.policy.Template;
import io.millrace.proxy.traffic.policy.TextBuffer;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.TargetForm;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The policy {@code rewrite}: changes the path and host that the backend gets, and keeps the query. A request whose
 * new path could climb out of its prefix gets 400.
 */
@NullMarked
final class Rewrite implements RequestFilter {

    private static final LocalResponse REFUSED = LocalResponse.error(400, "the path cannot be rewritten safely")
            .failure("unsafe_path")
            .build();

    private final @Nullable PathChange path;
    private final @Nullable Template host;
    private final PolicyCounter applied;
    private final PolicyCounter rejected;

    Rewrite(RewriteConfig config, MatchConfig matched, String listener, PolicyScope scope) {
        if (config.regex() != null && config.to() != null) {
            this.path = new RegexChange(config.regex(), config.to(), TargetConditions.view(matched));
        } else {
            this.path = config.prefix() == null ? null : new PrefixChange(matched, config.prefix());
        }
        this.host = config.host() == null ? null : Template.of(config.host(), listener, Escaping.NONE);
        this.applied = scope.counter("rewrite", "applied");
        this.rejected = scope.counter("rewrite", "rejected");
    }

    @Override
    public Decision apply(Request request) {
        RequestHead head = request.head();
        TextBuffer target = TextBuffer.of(request.worker());
        boolean changed = path != null && head.targetForm() != TargetForm.ASTERISK && path.writeForwarded(head, target);
        if (changed) {
            int pathEnd = 0;
            while (pathEnd < target.length() && target.bytes()[pathEnd] != '?') {
                pathEnd++;
            }
            if (DotSegments.mayClimb(target.bytes(), 0, pathEnd)) {
                request.record(rejected);
                return REFUSED;
            }
            appendQuery(head, pathEnd < target.length(), target);
            head.rewriteTarget(target.bytes(), pathEnd, target.length());
        }
        if (host != null) {
            TextBuffer authority = host.render(request);
            head.rewriteHost(authority.bytes(), authority.length());
        }
        if (changed || host != null) {
            request.record(applied);
        }
        return Decision.CONTINUE;
    }

    private static void appendQuery(RequestHead head, boolean hasQuery, TextBuffer target) {
        if (!hasQuery) {
            target.add(head.requestTargetBytes(), head.requestPathEnd(), head.requestTargetEnd());
        } else if (head.requestTargetEnd() > head.requestPathEnd() + 1) {
            target.add('&');
            target.add(head.requestTargetBytes(), head.requestPathEnd() + 1, head.requestTargetEnd());
        }
    }
}
