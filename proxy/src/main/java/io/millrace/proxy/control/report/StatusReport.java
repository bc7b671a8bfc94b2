package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.time.Instant;
import java.util.List;

/** All in one: what a console shows. Features add their members to its JSON. */
public record StatusReport(
        Instant at,

        @JsonPropertyDescription("Milliseconds since startup; use the difference between two reports to compute rates")
        long uptimeMillis,

        NodeReport node,
        List<ListenerReport> listeners,
        List<PoolReport> pools,

        @JsonPropertyDescription(
                "One message for each pool or address pool with a health check that this node cannot run")
        List<String> blockedChecks,

        @JsonPropertyDescription("Bandwidth groups that have a listener")
        List<BandwidthGroupReport> bandwidthGroups,

        @JsonPropertyDescription("Runtime overrides of the configuration")
        List<OverrideReport> overrides,

        @JsonPropertyDescription("Failback holds that are shared or stored")
        List<HoldReport> holds,

        @JsonPropertyDescription("Missing without node.state-dir")
        StateReport state,

        @JsonPropertyDescription("Latest events, oldest first")
        List<EventReport> events,

        @JsonPropertyDescription("Session tables of the pools that have one")
        List<SessionsReport> sessions,

        @JsonPropertyDescription("Missing for a node without a cluster")
        ClusterReport cluster,

        @JsonPropertyDescription("Missing before the first reload")
        ReloadReport lastReload,

        @JsonPropertyDescription("The active configuration beside the file")
        ReloadStatus reload,

        @JsonPropertyDescription("The progress of the JIT warm-up")
        WarmUpReport warmUp,

        @JsonPropertyDescription("What an operator has to know now")
        ProblemList problems,

        @JsonPropertyDescription("What clients get, and the problems by cause")
        Summary summary) {

    /** This report with the problems that follow from its other members, and those that the node has watched arise. */
    public StatusReport withProblems(List<ProblemReport> ofFeatures, List<ProblemReport> watched) {
        List<ProblemReport> all = ProblemList.merged(CoreProblems.of(this), ofFeatures, watched);
        return with(listeners, ProblemList.of(all), Summary.of(this, all));
    }

    /** The problems follow from the routes too, so call this last. */
    public StatusReport withoutRoutes() {
        return with(listeners.stream().map(ListenerReport::withoutRoutes).toList(), problems, summary);
    }

    private StatusReport with(List<ListenerReport> listeners, ProblemList problems, Summary summary) {
        return new StatusReport(
                at,
                uptimeMillis,
                node,
                listeners,
                pools,
                blockedChecks,
                bandwidthGroups,
                overrides,
                holds,
                state,
                events,
                sessions,
                cluster,
                lastReload,
                reload,
                warmUp,
                problems,
                summary);
    }
}
