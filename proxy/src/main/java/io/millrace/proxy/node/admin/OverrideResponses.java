package io.millrace.proxy.node.admin;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.OverrideReview;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Json;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Waits.Step;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.report.DeliveryReport;
import io.millrace.proxy.control.report.TargetReport;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.node.admin.TargetSurvey.Query;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.node.ObjectNode;

/**
 * The responses to overrides of endpoints and zones. They give what each node has in flight, and wait for the health
 * checks of endpoints that return to service.
 *
 * <p>Threading: an admin work thread. The waiting is done on threads that end with the node, which virtual
 * threads' carriers would not.
 */
@NullMarked
final class OverrideResponses {

    /** Less than the 5 s after which the console gives up. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(4);

    private static final Executor WAITING = OnDemandThread.sharedPool("millrace-admin-wait", 16, 1_024);

    /** A change that is in effect on this node. {@code response} asks all nodes, so it waits. */
    record Made(CompletableFuture<Delivery> delivery, Function<Delivery, Answer> response) {
        Answer answer() {
            return new Answer.Deferred(delivery.thenApplyAsync(response, WAITING));
        }
    }

    private final NodeContext node;
    private final TargetSurvey survey;

    OverrideResponses(NodeContext node) {
        this.node = node;
        this.survey = new TargetSurvey(node);
    }

    /** Makes a change of {@code target}, whose response has its {@code report}. {@code opens}: endpoints may return. */
    Made make(
            EndpointFilter target,
            boolean opens,
            List<String> warnings,
            Step<CompletableFuture<Delivery>> change,
            Step<Object> report)
            throws Problem {
        long deadlineNanos = NanoClock.now() + MAX_WAIT_NANOS;
        Function<Object, Object> review = OverrideReview.before(node, new OverrideReview.Pools(target.pool()));
        CompletableFuture<Delivery> delivery = change.run();
        Object first = report.run();
        return new Made(delivery, done -> {
            List<TargetReport> nodes = ask(new Query(target, opens), done, deadlineNanos);
            ObjectNode body = Json.tree(review.apply(latest(report, first)));
            warnings.forEach(warning -> body.withArrayProperty("warnings").add(warning));
            warn(body, nodes, TargetReport::down, "still DOWN");
            warn(body, nodes, TargetReport::checking, "still being checked");
            return Answer.json(body.putPOJO("delivery", DeliveryReport.of(done, nodes)));
        });
    }

    private List<TargetReport> ask(Query target, Delivery delivery, long deadlineNanos) {
        try {
            return survey.ask(target, deadlineNanos);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            return delivery.nodes().keySet().stream().map(TargetReport::unknown).toList();
        }
    }

    private static Object latest(Step<Object> report, Object first) {
        try {
            return report.run();
        } catch (Problem removedByReload) {
            return first;
        }
    }

    private static void warn(
            ObjectNode body, List<TargetReport> nodes, Function<TargetReport, List<String>> endpoints, String state) {
        for (TargetReport each : nodes) {
            List<String> names = endpoints.apply(each);
            if (!names.isEmpty()) {
                String where = nodes.size() > 1 ? " on " + each.node() : "";
                body.withArrayProperty("warnings").add(state + where + ": " + Words.list(names));
            }
        }
    }
}
