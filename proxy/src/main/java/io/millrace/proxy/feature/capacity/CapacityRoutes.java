package io.millrace.proxy.feature.capacity;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.gtm.GtmRoutes;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The routes of the capacity check. */
@NullMarked
final class CapacityRoutes {
    private static final Logger LOG = LoggerFactory.getLogger(CapacityRoutes.class);
    private static final Pattern BALANCER = Pattern.compile("[A-Za-z0-9._:-]{1,128}");
    private static final Duration DEFAULT_VALIDITY = Duration.ofMinutes(1);
    private static final double MAX_AMOUNT = 1e15;

    /** A balancer's present load. */
    record DemandReport(
            @JsonPropertyDescription(
                    "Who reports; a report replaces the last of this name. The caller's address if missing")
            @Nullable
            String balancer,

            @JsonPropertyDescription("Requests per second") @Nullable
            Double requests,

            @JsonPropertyDescription("Concurrent connections") @Nullable
            Double connections,

            @JsonPropertyDescription("Bits per second") @Nullable
            Double bandwidth,

            @JsonPropertyDescription("How long the report counts as the present load; 1m if missing") @Nullable
            String expires) {}

    /** A request to forget the peak demand. */
    record PeakReset(
            @JsonPropertyDescription("Reason for the log; may be missing") @Nullable
            String reason) {}

    private final NodeContext node;

    CapacityRoutes(NodeContext node) {
        this.node = node;
    }

    List<Route> routes() {
        return List.of(
                Route.get(
                                "/capacity",
                                "Show whether the rest would carry the peak demand after any one loss",
                                CapacityCheck.class,
                                call -> Answer.json(
                                        node.part(NodeCapacity.class).check()))
                        .thatWaits(),
                Route.post(
                                "/capacity/reset",
                                "Forget the peak demand and learned capacities, on all nodes of a cluster",
                                PeakReset.class,
                                CapacityCheck.class,
                                this::reset)
                        .thatWaits(),
                Route.post(
                        "/gtm/pools/{pool}/demand",
                        "Report a balancer's present load as demand of an address pool",
                        DemandReport.class,
                        Workload.class,
                        this::report));
    }

    private Answer reset(Call call) throws Problem {
        PeakReset body = call.body(PeakReset.class);
        LOG.info("admin: peak demand is reset, by {}", Steering.origin(call, body == null ? null : body.reason()));
        node.part(NodeCapacity.class).resetPeaks();
        return Answer.json(node.part(NodeCapacity.class).check());
    }

    private Answer report(Call call) throws Problem {
        String pool = GtmRoutes.lookup(node).pool(call.named("pool")).name();
        DemandReport report = call.body(DemandReport.class);
        Workload load = report == null
                ? Workload.UNKNOWN
                : new Workload(report.requests(), report.connections(), report.bandwidth());
        if (!load.known()) {
            throw badRequest("no load (expected: requests, connections or bandwidth)");
        }
        for (Workload.Measure measure : Workload.Measure.values()) {
            if (load.amountOrZero(measure) < 0 || load.amountOrZero(measure) > MAX_AMOUNT) {
                throw badRequest(Words.word(measure) + " (expected: a number from 0 to 1e15)");
            }
        }
        if (report.balancer() != null && !BALANCER.matcher(report.balancer()).matches()) {
            throw badRequest("balancer (expected: up to 128 letters, digits and . _ : -)");
        }
        String balancer =
                Objects.requireNonNullElse(report.balancer(), call.caller().address());
        Duration validity = Objects.requireNonNullElse(Steering.lastingOrNull(report.expires()), DEFAULT_VALIDITY);
        if (!node.part(NodeCapacity.class).reportDemand(pool, balancer, load, validity)) {
            throw new Problem(
                    HttpResponseStatus.CONFLICT,
                    "too many reports (expected: at most " + DemandTracker.MAX_REPORTS + " that have not expired)");
        }
        return Answer.json(load);
    }

    private static Problem badRequest(String detail) {
        return new Problem(HttpResponseStatus.BAD_REQUEST, detail);
    }
}
