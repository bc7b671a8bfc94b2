package io.millrace.proxy.feature.drill;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Json;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.report.DeliveryReport;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.feature.capacity.NodeCapacity;
import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.proxy.feature.capacity.PredictionText;
import io.millrace.proxy.feature.links.NodeLinks;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin routes that preview, start, show and stop drills. Threading: an admin work thread. */
@NullMarked
public final class DrillRoutes {

    private static final Logger LOG = LoggerFactory.getLogger(DrillRoutes.class);

    private static final int MAX_REFUSALS = 50;
    private static final int MAX_FILE_NAME = 1_024;
    private static final String PLAN = "The text of the plan, as YAML or JSON";
    private static final String FILE = "The plan's name in error messages; plan if missing";
    private static final String REASON = "Reason for the log and events; may be missing";

    /** The body of a preview. */
    record PreviewRequest(
            @JsonPropertyDescription(PLAN) @Nullable String plan,
            @JsonPropertyDescription(FILE) @Nullable String file) {}

    /** The body of a start. */
    record StartRequest(
            @JsonPropertyDescription(PLAN) @Nullable String plan,
            @JsonPropertyDescription(FILE) @Nullable String file,

            @JsonPropertyDescription("Start even if the preview has refusals; false if missing") @Nullable
            Boolean force,

            @JsonPropertyDescription("No expiry and no automatic abort; false if missing") @Nullable
            Boolean hold,

            @JsonPropertyDescription(REASON) @Nullable String reason) {}

    /** The body of a stop. */
    record StopRequest(
            @JsonPropertyDescription("The drill's id; 409 if another one runs. Any drill if missing") @Nullable
            String id,

            @JsonPropertyDescription(REASON) @Nullable String reason) {}

    /** What a plan would do. */
    public record DrillPreview(
            String name,
            List<String> targets,
            DrillPlan.Depth depth,
            long durationSeconds,

            @JsonPropertyDescription("Why a start without force would be refused")
            List<String> refusals,

            @JsonPropertyDescription("False if force cannot override the refusals")
            boolean forceable,

            List<String> warnings,

            @JsonPropertyDescription("The effect on pools, DNS policies and links; failed nodes do not change it")
            Prediction impact,

            @JsonPropertyDescription("Empty unless the plan fails a node")
            List<NodeTakeover> nodes,

            @JsonPropertyDescription("The impact as lines of text")
            List<String> text) {}

    /** A node that would report unready. */
    public record NodeTakeover(
            String name,

            @JsonPropertyDescription("The ready nodes that serve the same virtual addresses")
            List<String> survivors) {}

    /** A drill that was started or stopped. */
    public record DrillChange(DrillStatus drill, DeliveryReport delivery) {}

    /** The drills of this process. */
    public record CurrentDrill(
            @JsonPropertyDescription("Missing if no drill runs") @Nullable
            DrillStatus running,

            @JsonPropertyDescription("Missing while a drill runs, and before the first one") @Nullable
            DrillStatus last) {}

    private final NodeContext node;

    DrillRoutes(NodeContext node) {
        this.node = node;
    }

    List<Route> routes() {
        return List.of(
                Route.get("/drills", "Show the running drill, or the last one", CurrentDrill.class, call -> current()),
                Route.post(
                        "/drills/preview",
                        "Show what a drill plan would do; changes nothing",
                        PreviewRequest.class,
                        DrillPreview.class,
                        this::preview),
                Route.post(
                        "/drills/start",
                        "Start a drill on all nodes; 409 if one runs or a node cannot be failed, 422 if the preview has refusals",
                        StartRequest.class,
                        DrillChange.class,
                        this::start),
                Route.post(
                        "/drills/stop",
                        "Stop the running drill on all nodes",
                        StopRequest.class,
                        DrillChange.class,
                        this::stop));
    }

    private Drills drills() {
        return node.part(NodeDrillReports.class).drills();
    }

    private Answer current() {
        DrillStatus latest = DrillStatus.latest(node);
        boolean runs = latest != null && latest.phase() == DrillStatus.Phase.RUNNING;
        return Answer.json(runs ? new CurrentDrill(latest, null) : new CurrentDrill(null, latest));
    }

    private DrillPlan read(@Nullable String text, @Nullable String file) throws Problem {
        if (!node.serving()) {
            throw new Problem(
                    HttpResponseStatus.CONFLICT, "the node is " + (node.stopping() ? "stopping" : "starting"));
        }
        if (text == null || (file != null && file.length() > MAX_FILE_NAME)) {
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST,
                    "expected: plan with the text of a drill plan, and a short file name");
        }
        InForce active = node.active();
        DrillNames names = new DrillNames(
                active.config(),
                active.pools().stream().map(Pool::config).toList(),
                drills().nodes().names());
        try {
            return DrillPlanReader.read(Objects.requireNonNullElse(file, "plan"), text, names);
        } catch (DrillPlanReader.InvalidPlanException invalid) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, invalid.getMessage());
        }
    }

    private Answer preview(Call call) throws Problem {
        PreviewRequest request = Json.readDocument(call.body(), PreviewRequest.class);
        DrillPlan plan = read(request.plan(), request.file());
        Prediction impact = predict(plan);
        List<String> warnings = new ArrayList<>();
        String conflict = drills().conflict();
        if (conflict != null) {
            warnings.add(conflict);
        }
        if (plan.abort() == null) {
            warnings.add("the plan has no abort.error-rate, so failing requests alone do not end it");
        }
        warnOfTtl("traffic-moved-within", plan.expect().trafficMovedWithin(), impact, warnings);
        warnOfTtl("traffic-returned-within", plan.expect().trafficReturnedWithin(), impact, warnings);
        if (!plan.nodes().isEmpty()) {
            warnings.add("the preview does not judge whether the other nodes can carry the load");
        }
        NodeTargets cluster = drills().nodes();
        List<String> nodeRefusals = cluster.refusals(plan.nodes());
        List<NodeTakeover> takeovers = plan.nodes().stream()
                .map(name -> new NodeTakeover(name, cluster.survivors(name, plan.nodes())))
                .toList();
        List<String> text = new ArrayList<>();
        takeovers.stream()
                .filter(each -> !each.survivors().isEmpty())
                .forEach(each -> text.add("node " + each.name() + " would report unready; ready to take over: "
                        + String.join(", ", each.survivors())));
        text.addAll(nodeRefusals);
        if (plan.nodes().size() < plan.fail().size()) {
            text.addAll(PredictionText.lines(impact));
        }
        List<String> degraded = leftDegraded(plan);
        text.addAll(degraded);
        return Answer.json(new DrillPreview(
                plan.name(),
                impact.lost(),
                plan.depth(),
                plan.duration().toSeconds(),
                Stream.concat(nodeRefusals.stream(), refusals(impact, degraded).stream())
                        .toList(),
                nodeRefusals.isEmpty(),
                warnings,
                impact,
                takeovers,
                text));
    }

    private static void warnOfTtl(String key, @Nullable Duration limit, Prediction impact, List<String> warnings) {
        int ttlSeconds = impact.policies().stream()
                .filter(policy -> policy.addressPools().stream().anyMatch(pool -> pool.lost() && pool.shareNow() > 0))
                .mapToInt(Prediction.PolicyShift::ttlSeconds)
                .max()
                .orElse(0);
        if (limit != null && limit.compareTo(Duration.ofSeconds(ttlSeconds)) <= 0) {
            warnings.add(key + " cannot be met, because it includes the DNS TTL of " + ttlSeconds + " s");
        }
    }

    private Prediction predict(DrillPlan plan) {
        return node.part(NodeCapacity.class).whatIf().without(plan.fail());
    }

    private List<String> leftDegraded(DrillPlan plan) {
        return node.part(NodeLinks.class).health().leftDegraded(plan.links());
    }

    private static List<String> refusals(Prediction impact, List<String> degraded) {
        return Stream.concat(impact.findings().stream().map(Prediction.Shortfall::message), degraded.stream())
                .limit(MAX_REFUSALS)
                .toList();
    }

    private Answer start(Call call) throws Problem {
        StartRequest request = Json.readDocument(call.body(), StartRequest.class);
        DrillPlan plan = read(request.plan(), request.file());
        String conflict = drills().conflict();
        if (conflict != null) {
            throw new Problem(HttpResponseStatus.CONFLICT, conflict);
        }
        List<String> refusals = refusals(predict(plan), leftDegraded(plan));
        boolean force = Boolean.TRUE.equals(request.force());
        Origin origin = Steering.origin(call, request.reason());
        String nodeRefusals = String.join("; ", drills().nodes().refusals(plan.nodes()));
        if (!nodeRefusals.isEmpty()) {
            LOG.info("admin: drill {} is refused, by {}: {}", plan.name(), origin, nodeRefusals);
            throw new Problem(HttpResponseStatus.CONFLICT, nodeRefusals + "; --force does not override this");
        }
        if (!refusals.isEmpty() && !force) {
            LOG.info("admin: drill {} is refused, by {}: {}", plan.name(), origin, String.join("; ", refusals));
            throw new Problem(HttpResponseStatus.UNPROCESSABLE_ENTITY, String.join("\n", refusals));
        }
        Drills.Order order;
        try {
            order = drills().start(plan, Boolean.TRUE.equals(request.hold()), force, origin);
        } catch (DecisionRefusedException refused) {
            throw new Problem(HttpResponseStatus.CONFLICT, refused.getMessage());
        }
        audit(order.drill(), refusals);
        return respond(order);
    }

    private static void audit(Drill drill, List<String> refusals) {
        String name = drill.plan().name();
        LOG.info("admin: {} {} starts as {}, by {}", drill.hold() ? "hold" : "drill", name, drill.id(), drill.origin());
        if (drill.forced()) {
            String overridden = refusals.isEmpty() ? "nothing" : String.join("; ", refusals);
            LOG.warn("admin: drill {} is forced, by {}; --force overrides: {}", name, drill.origin(), overridden);
        }
    }

    private Answer stop(Call call) throws Problem {
        StopRequest request = call.body(StopRequest.class);
        Origin origin = Steering.origin(call, request.reason());
        Drills.Order order;
        try {
            order = drills().stop(request.id(), origin);
        } catch (DecisionRefusedException refused) {
            throw new Problem(HttpResponseStatus.CONFLICT, refused.getMessage());
        }
        if (order == null) {
            throw new Problem(HttpResponseStatus.CONFLICT, "no drill is running");
        }
        LOG.info("admin: drill {} is stopped, by {}", order.drill().plan().name(), origin);
        return respond(order);
    }

    private Answer respond(Drills.Order order) {
        return new Answer.Deferred(order.delivery().thenApply(delivery -> outcome(order.drill(), delivery)));
    }

    /** Once the other nodes have confirmed, a drill that one of them started at the same time is known here. */
    private Answer outcome(Drill drill, Delivery delivery) {
        DrillStatus latest = DrillStatus.latest(node);
        if (latest == null || !latest.id().equals(drill.id())) {
            return Answer.of(new Problem(
                    HttpResponseStatus.CONFLICT,
                    "drill " + drill.plan().name() + " does not run, but another one was started at the same time"
                            + " (expected: one drill at a time; `millrace drill status` shows it)"));
        }
        return Answer.json(new DrillChange(latest, DeliveryReport.of(delivery)));
    }
}
