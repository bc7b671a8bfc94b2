package io.millrace.proxy.node.admin;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.GuardConfig;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.report.GuardReport;
import io.millrace.proxy.control.report.GuardReport.GuardState;
import io.millrace.proxy.control.report.PreviewReport;
import io.millrace.proxy.control.report.ReloadReport;
import io.millrace.proxy.control.report.ReloadResult;
import io.millrace.proxy.control.report.ReloadResult.Outcome;
import io.millrace.proxy.control.report.ReloadStatus;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.UnusableFile;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.reload.ClusterReload;
import io.millrace.proxy.node.reload.ReloadPreview;
import io.millrace.proxy.node.reload.Reloads;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin routes that preview, apply and undo a change of the file. No call waits for a guard window. */
@NullMarked
public final class ReloadRoutes {
    private static final Logger LOG = LoggerFactory.getLogger(Service.class);
    private static final int MAX_WARNINGS = 20;

    /** A preview has no options. */
    record ReloadPreviewRequest() {}

    private final Node node;
    private final Reloads reloads;
    private final ReloadPreview preview;
    private final ClusterReload cluster;

    ReloadRoutes(Node node, Reloads reloads, ScheduledExecutorService thread) {
        this.node = node;
        this.reloads = reloads;
        this.preview = new ReloadPreview(node, reloads, Admin::check);
        this.cluster = new ClusterReload(node, reloads, preview, thread);
    }

    /** Only the actions use {@code routes}, because the OpenAPI document is made without a node. */
    static List<Route> of(ReloadRoutes routes) {
        HttpResponseStatus refused = HttpResponseStatus.UNPROCESSABLE_ENTITY;
        return List.of(
                Route.get(
                        "/reload/status",
                        "Show whether the file differs, and how the last reload's guard stands",
                        ReloadStatus.class,
                        call -> Answer.json(routes.status())),
                Route.post(
                                "/reload",
                                "Reload the configuration file",
                                Steering.Reason.class,
                                ReloadReport.class,
                                call -> routes.reload(call))
                        .asking(Map.of("guard", "A window such as 30s, or off; as reload.guard says if missing"))
                        .or(refused)
                        .thatWaits(),
                Route.post(
                                "/reload/preview",
                                "Show what a reload would change, without changing anything",
                                ReloadPreviewRequest.class,
                                PreviewReport.class,
                                call -> routes.preview(call))
                        .thatWaits(),
                Route.post(
                                "/rollback",
                                "Return to the previous configuration",
                                Steering.Reason.class,
                                ReloadReport.class,
                                call -> routes.rollBack(call))
                        .or(refused)
                        .thatWaits());
    }

    Reloads reloads() {
        return reloads;
    }

    ReloadStatus status() {
        return reloads.status().with(cluster.report());
    }

    private Answer preview(Call call) throws Problem {
        call.body(ReloadPreviewRequest.class);
        return Answer.json(preview.run());
    }

    private Answer reload(Call call) throws Problem {
        Steering.Reason body = Steering.Reason.withoutWait(call);
        Duration window = window(call.query().containsKey("guard") ? call.text("guard") : null);
        Origin origin = Steering.origin(call, body.reason());
        if (isCluster(body.scope())) {
            LOG.info("admin: reload of the cluster, by {}", origin);
            return inCluster(() -> cluster.start(window, origin));
        }
        LOG.info("admin: reload, by {}", origin);
        synchronized (reloads) {
            ReloadResult result = reloads.reload(window);
            GuardReport guard = reloads.guardOrNull();
            boolean watched = result.outcome() == Outcome.OK && guard != null && guard.state() == GuardState.WATCHING;
            return respond(result, watched ? guard : null);
        }
    }

    private static @Nullable Duration window(@Nullable String guard) throws Problem {
        if (guard == null) {
            return null;
        }
        Duration window = guard.equals("off")
                ? Duration.ZERO
                : Durations.parseOrNull(guard, GuardConfig.MIN_WINDOW, GuardConfig.MAX_WINDOW);
        if (window == null) {
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST,
                    "guard: %s (expected: a duration %s..%s such as 30s, or off)"
                            .formatted(guard, GuardConfig.MIN_WINDOW, GuardConfig.MAX_WINDOW));
        }
        return window;
    }

    private Answer rollBack(Call call) throws Problem {
        Steering.Reason body = Steering.Reason.withoutWait(call);
        Origin origin = Steering.origin(call, body.reason());
        LOG.info("admin: rollback, by {}", origin);
        if (isCluster(body.scope()) || cluster.underWay()) {
            return inCluster(() -> cluster.rollBack(origin));
        }
        // A guard may be reverting the same change.
        synchronized (reloads) {
            if (reloads.previousOrNull() == null) {
                throw new Problem(
                        HttpResponseStatus.CONFLICT,
                        "there is no previous configuration: no reload has changed anything since the start or the last"
                                + " rollback");
            }
            return respond(reloads.rollBack(false, "by " + origin), null);
        }
    }

    private boolean isCluster(@Nullable OverrideScope scope) throws Problem {
        if (scope == OverrideScope.CLUSTER && !node.decisions().inCluster()) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "scope: this node has no cluster (expected: node)");
        }
        return scope == OverrideScope.CLUSTER;
    }

    private interface ClusterChange {
        void make() throws DecisionRefusedException;
    }

    private Answer inCluster(ClusterChange change) throws Problem {
        try {
            change.make();
        } catch (DecisionRefusedException refused) {
            throw new Problem(HttpResponseStatus.CONFLICT, refused.getMessage());
        }
        return Answer.json(new ReloadReport(
                WallClock.source().instant(), Outcome.OK, List.of(), null, cluster.report(), warnings()));
    }

    private Answer respond(ReloadResult result, @Nullable GuardReport guard) {
        return Answer.json(
                result.outcome() == Outcome.OK ? HttpResponseStatus.OK : HttpResponseStatus.UNPROCESSABLE_ENTITY,
                new ReloadReport(result.at(), result.outcome(), result.problems(), guard, null, warnings()));
    }

    private @Nullable List<String> warnings() {
        List<String> warnings = node.context().unusableFiles().stream()
                .limit(MAX_WARNINGS)
                .map(UnusableFile::text)
                .toList();
        return warnings.isEmpty() ? null : warnings;
    }
}
