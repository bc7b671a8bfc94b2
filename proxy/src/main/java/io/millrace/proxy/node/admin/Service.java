package io.millrace.proxy.node.admin;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Caller;
import io.millrace.proxy.control.admin.LargeJson;
import io.millrace.proxy.control.admin.LogLevelRoutes;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.admin.Steering.Reason;
import io.millrace.proxy.control.report.ClusterReport;
import io.millrace.proxy.control.report.ConfigReport;
import io.millrace.proxy.control.report.EventReport;
import io.millrace.proxy.control.report.HealthReport;
import io.millrace.proxy.control.report.HoldReport;
import io.millrace.proxy.control.report.NodeDrainReport;
import io.millrace.proxy.control.report.OverrideReport;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.control.report.ReadyReport;
import io.millrace.proxy.control.report.SessionsReport;
import io.millrace.proxy.control.report.StatusReport;
import io.millrace.proxy.net.loop.Pacer;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.stats.metrics.PrometheusText;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** All that may be asked of a node, and what is done then. Threading: one that may wait, but for routes that are for all. */
public final class Service {

    private static final int MOST_EVENTS = 1000;
    private static final String NOTE = "Says that clients which the kernel forwards are left out; may be missing";

    private final Node node;
    private final ReloadRoutes reloading;
    private final Reporter reporter;
    private final Steering steering;
    private final OverrideRoutes overrides;
    private final AlarmTests alarmTests;

    Service(Node node, ReloadRoutes reloading) {
        this.node = node;
        this.reloading = reloading;
        this.reporter = new Reporter(node, reloading);
        this.steering = node == null ? null : new Steering(node.decisions(), node.health());
        this.overrides =
                node == null ? null : new OverrideRoutes(node.context(), reporter, steering, new ExpectedNodes(node));
        this.alarmTests = new AlarmTests(node);
    }

    /** What {@code GET /status} can leave out. */
    private enum Omission {
        ROUTES
    }

    /** A report that grows with the configuration. */
    private interface LargeReport {
        Object read(Runnable pace) throws Problem;
    }

    /** Reading and writing share one pacer, because an order that waits behind twice its budget is refused. */
    private Answer large(LargeReport report) throws Problem {
        Pacer pacer = new Pacer(node.context().workers());
        return LargeJson.of(report.read(pacer), pacer);
    }

    private Reporter.Status status(Call call, Runnable pace) throws Problem {
        boolean omitRoutes = call.word("omit", Omission.class, null) != null;
        Reporter.Status status = reporter.status(call.caller().mayBeOutsider(), pace);
        return omitRoutes ? new Reporter.Status(status.core().withoutRoutes(), status.features()) : status;
    }

    private Answer metrics() {
        PrometheusText text =
                new PrometheusText(node.meters(), new Pacer(node.context().workers()));
        return new Answer.Large(PrometheusText.CONTENT_TYPE, text.length(), text.heldBytes(), text::open);
    }

    private Answer activeConfig() throws Problem {
        try {
            return large(pace -> reporter.config());
        } catch (HeapRoom.FullException full) {
            throw new Problem(HttpResponseStatus.SERVICE_UNAVAILABLE, "showing the configuration " + full.getMessage());
        }
    }

    /** Pools in the order of the configuration. */
    public record Pools(List<PoolReport> pools) {}

    /** Events, oldest first. */
    public record Events(List<EventReport> events) {}

    /** Tables of sessions. */
    public record Sessions(
            List<SessionsReport> tables,
            @JsonPropertyDescription(NOTE) String note) {}

    /** The session of one client. */
    public record ClientSession(
            String pool,
            String client,

            @JsonPropertyDescription("The endpoint that the client is bound to; missing if there is none")
            String endpoint,

            @JsonPropertyDescription(NOTE) String note) {}

    /** What holds above the configuration. */
    record Overrides(
            List<OverrideReport> overrides,

            @JsonPropertyDescription("Failback holds that are shared or stored")
            List<HoldReport> holds,

            @JsonPropertyDescription("Drained nodes") List<NodeDrainReport> nodes) {}

    List<Route> routes() {
        NodeContext context = node == null ? null : node.context();
        return Stream.concat(
                        Stream.of(nodeRoutes(), OverrideRoutes.of(() -> overrides), ReloadRoutes.of(reloading)),
                        Extensions.of(Feature.class).stream().map(feature -> feature.routes(context)))
                .flatMap(List::stream)
                .toList();
    }

    private List<Route> nodeRoutes() {
        return List.of(
                Route.get("/health", "Liveness check", HealthReport.class, this::health)
                        .openToAll(),
                Route.get(
                                "/ready",
                                "Readiness check; 503 if the node should get no traffic",
                                ReadyReport.class,
                                this::ready)
                        .asking(
                                Map.of(
                                        "pool",
                                        "Also require that this pool has a healthy endpoint and serves its clients; may be repeated"))
                        .or(HttpResponseStatus.SERVICE_UNAVAILABLE)
                        .openToAll(),
                Route.get("/metrics", "Metrics in the Prometheus text format", String.class, call -> metrics())
                        .thatScrapes(),
                Route.get(
                                "/status",
                                "Show the whole node status",
                                StatusReport.class,
                                call -> large(pace -> status(call, pace)))
                        .asking(Map.of("omit", "routes leaves out the routes of the listeners")),
                Route.get(
                        "/pools",
                        "List all pools",
                        Pools.class,
                        call -> large(pace -> new Pools(reporter.pools(pool -> true, pace)))),
                Route.get("/pools/{pool}", "Show one pool", PoolReport.class, call -> large(pace -> pool(call))),
                Route.post(
                        "/pools/{pool}/failback",
                        "Start failback to healthy tiers that are waiting for it",
                        Reason.class,
                        PoolReport.class,
                        this::failBack),
                Route.get(
                        "/overrides",
                        "List runtime overrides of the configuration",
                        Overrides.class,
                        call -> Answer.json(new Overrides(
                                reporter.overrides(), reporter.holds(), NodeDrainReport.all(node.decisions())))),
                Route.get(
                                "/events",
                                "List recent events; with Accept: text/event-stream, stream new ones",
                                Events.class,
                                this::events)
                        .asking(Map.of(
                                "after", "Return only events after this sequence number",
                                "limit", "Maximum number of latest events; 0..1000"))
                        .thatStreams(),
                Route.get(
                        "/sessions",
                        "List the session tables",
                        Sessions.class,
                        call -> Answer.json(new Sessions(
                                reporter.sessions(), node.inForce().forwardingNoteOrNull(listener -> true)))),
                Route.get(
                                "/sessions/{pool}",
                                "Show which endpoint a client is bound to",
                                ClientSession.class,
                                this::session)
                        .asking(Map.of(
                                "client",
                                "The client's session key: an address (with its port for flows), a value, or a TLS"
                                        + " session ID in hexadecimal")),
                Route.get("/cluster", "Show the cluster's nodes", ClusterReport.class, this::cluster),
                Route.get("/config", "Show the active configuration", ConfigReport.class, call -> activeConfig())
                        .thatIsPrivileged(),
                Caller.route(),
                alarmTests.route(),
                LogLevelRoutes.show(),
                LogLevelRoutes.change(),
                Route.get("/openapi.json", "This OpenAPI document", Object.class, call -> document()));
    }

    private Answer health(Call call) {
        return Answer.json(new HealthReport(true));
    }

    Reporter reporter() {
        return reporter;
    }

    private Answer ready(Call call) throws Problem {
        // A starting node has no pools yet.
        boolean starting = node.stage() == Node.Stage.STARTING;
        List<Pool> pools = new ArrayList<>();
        for (String name : starting ? List.<String>of() : call.query().getOrDefault("pool", List.of())) {
            pools.add(activePool(name));
        }
        ReadyReport ready = starting ? new ReadyReport(false, reporter.ready().reasons()) : reporter.ready(pools);
        return Answer.json(ready.ready() ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE, ready);
    }

    private Pool activePool(String name) throws Problem {
        return node.inForce().pools().stream()
                .filter(pool -> pool.name().equals(name))
                .findFirst()
                .orElseThrow(() -> missing("pool"));
    }

    private PoolReport pool(Call call) throws Problem {
        PoolReport pool = reporter.poolOrNull(call.named("pool"));
        if (pool == null) {
            throw missing("pool");
        }
        return pool;
    }

    private static Problem missing(String what) {
        return new Problem(HttpResponseStatus.NOT_FOUND, "no such " + what);
    }

    private Answer failBack(Call call) throws Problem {
        return Scoped.respond(steering.failBack(pool(call).name(), call), pool(call));
    }

    private Answer events(Call call) throws Problem {
        if (call.wantsEvents()) {
            return new Answer.Events(call.lastEventOrNull());
        }
        int after = call.number("after", 0, Integer.MAX_VALUE);
        return Answer.json(new Events(reporter.events(after, call.number("limit", MOST_EVENTS, MOST_EVENTS))));
    }

    private Answer session(Call call) throws Problem {
        String client = call.text("client");
        Pool pool = activePool(call.named("pool"));
        try {
            Endpoint endpoint = node.endpointOrNull(pool, client);
            String name = endpoint == null ? null : endpoint.identity().hostAndPort();
            String note =
                    node.inForce().forwardingNoteOrNull(listener -> pool.name().equals(listener.pool()));
            return Answer.json(new ClientSession(pool.name(), client, name, note));
        } catch (IllegalArgumentException refused) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "client: " + refused.getMessage());
        }
    }

    private Answer cluster(Call call) throws Problem {
        ClusterReport cluster = reporter.clusterOrNull();
        if (cluster == null) {
            throw missing("cluster");
        }
        return Answer.json(cluster);
    }

    private static Answer document() {
        try (InputStream in = Route.class.getResourceAsStream("openapi.json")) {
            return new Answer.Whole(HttpResponseStatus.OK, "application/json", in.readAllBytes());
        } catch (IOException broken) {
            throw new UncheckedIOException("openapi.json in the program's own jar cannot be read", broken);
        }
    }
}
