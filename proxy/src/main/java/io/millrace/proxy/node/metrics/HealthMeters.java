package io.millrace.proxy.node.metrics;

import static io.millrace.proxy.control.Registration.label;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.alarm.AlarmCounts;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.outlier.UrgentNews;
import io.millrace.healthcheck.pool.AgentStatus;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.healthcheck.schedule.CheckerCounts;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.stats.metrics.MeterTable;
import io.millrace.proxy.stats.tally.Phase;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * What is decided on health as meters. States are numbers in the order of their enums: {@link AdminState}, {@link Health},
 * {@link Ejection}, {@link Mode}.
 *
 * <p>Time: what is said of endpoints and pools is up to half a second old, the rest of the moment.
 */
final class HealthMeters {

    private final NodeHealth health;
    private final FailoverTimes failovers = new FailoverTimes();

    HealthMeters(NodeHealth health) {
        this.health = health;
        health.journal().listen(failovers);
    }

    void addDecisions(Registration meters) {
        Journal journal = health.journal();
        for (Kind kind : Kind.values()) {
            meters.counter(
                    "millrace.health.transitions",
                    "Health state changes of endpoints, zones, tiers and pools",
                    Tags.of("kind", label(kind)),
                    journal,
                    counted -> counted.count(kind));
        }
        UrgentNews news = health.news();
        meters.counter(
                "millrace.health.news",
                "Urgent endpoint reports from live traffic to the health thread",
                Tags.empty(),
                news,
                UrgentNews::raised);
        meters.counter(
                "millrace.health.news.merged",
                "Urgent endpoint reports merged into one that was already pending",
                Tags.empty(),
                news,
                UrgentNews::merged);
        addProbes(meters);
    }

    private void addProbes(Registration meters) {
        meters.gauge(
                "millrace.probes.checks",
                "Health checks currently scheduled",
                Tags.empty(),
                health,
                of -> of.checks().checks());
        meters.gauge(
                "millrace.probes.in.flight",
                "Health check probes in progress",
                Tags.empty(),
                health,
                of -> of.checks().inFlight());
        addProbeCounter(meters, "started", "Health check probes started", CheckerCounts::started);
        addProbeCounter(meters, "passed", "Health check probes that passed", CheckerCounts::passed);
        addProbeCounter(meters, "failed", "Health check probes that failed", CheckerCounts::failed);
        addProbeCounter(
                meters,
                "inconclusive",
                "Health check probes that gave no result about their target",
                CheckerCounts::inconclusive);
        addProbeCounter(
                meters,
                "cancelled",
                "Health check probes cancelled because their result was no longer needed",
                CheckerCounts::cancelled);
        addProbeCounter(
                meters, "delayed", "Health check probes delayed by the concurrency limit", CheckerCounts::delayed);
        addProbeCounter(meters, "stalls", "Times the health thread stalled for 100 ms or more", CheckerCounts::stalls);
    }

    private void addProbeCounter(
            Registration meters, String what, String meaning, ToLongFunction<CheckerCounts> count) {
        meters.counter("millrace.probes." + what, meaning, Tags.empty(), health, of -> count.applyAsLong(of.checks()));
    }

    void addAlarm(Registration meters, String alarm) {
        addAlarmCounter(meters, alarm, "sent", "Alarm calls delivered", AlarmCounts::sent);
        addAlarmCounter(meters, alarm, "failed", "Alarm calls that could not be delivered", AlarmCounts::failed);
        addAlarmCounter(meters, alarm, "retried", "Alarm calls retried", AlarmCounts::retried);
        addAlarmCounter(
                meters, alarm, "suppressed", "Events suppressed by the alarm's rate limit", AlarmCounts::suppressed);
        addAlarmCounter(
                meters, alarm, "dropped", "Events dropped because the alarm's queue was full", AlarmCounts::dropped);
    }

    private void addAlarmCounter(
            Registration meters, String alarm, String what, String meaning, ToLongFunction<AlarmCounts> count) {
        meters.counter("millrace.alarm." + what, meaning, Tags.of("alarm", alarm), health, of -> {
            AlarmCounts counts = of.alarms().get(alarm);
            return counts == null ? Double.NaN : count.applyAsLong(counts);
        });
    }

    private <T> void readInBatches(MeterTable<T> meters, Function<T, String> pool) {
        meters.beforeReading(rows -> health.prepareToShow(rows.map(pool).collect(Collectors.toSet())));
    }

    void addPoolColumns(MeterTable<PoolMeters.Row> meters) {
        readInBatches(meters, PoolMeters.Row::pool);
        meters.gauge(
                "millrace.pool.mode",
                "Which endpoints serve: 0 available ones, 1 reserve ones, 2 failing ones (panic), 3 none",
                row -> mode(health, row.pool()));
        meters.gauge(
                "millrace.pool.available", "Endpoints available for new traffic", row -> available(health, row.pool()));
        meters.histogram(
                "millrace.pool.failover.seconds",
                "Time from the first sign of failure until 90% of the traffic had moved",
                row -> failovers.of(row.pool()),
                Phase.TOTAL);
    }

    private static double mode(NodeHealth health, String pool) {
        PoolStatus status = health.shownOrNull(pool);
        return status == null ? Double.NaN : status.selection().mode().ordinal();
    }

    private static double available(NodeHealth health, String pool) {
        PoolStatus status = health.shownOrNull(pool);
        return status == null
                ? Double.NaN
                : status.members().stream()
                        .filter(member -> member.availability() == Availability.AVAILABLE)
                        .count();
    }

    void addTierColumns(MeterTable<PoolMeters.Tier> meters) {
        readInBatches(meters, PoolMeters.Tier::pool);
        meters.gauge(
                "millrace.pool.share",
                "Share of the pool's new traffic that the tier gets, from 0 to 1",
                row -> share(health, row.pool(), row.tier()));
    }

    private static double share(NodeHealth health, String pool, int tier) {
        PoolStatus status = health.shownOrNull(pool);
        return status == null ? Double.NaN : status.selection().share(tier);
    }

    void addEndpointColumns(MeterTable<Endpoint> meters) {
        readInBatches(meters, endpoint -> endpoint.identity().pool());
        meters.gauge(
                "millrace.endpoint.state",
                "Admin state: 0 ready, 1 draining, 2 maintenance",
                of -> ofMember(of, member -> member.plan().admin().ordinal()));
        meters.gauge(
                "millrace.endpoint.health",
                "Health check state: 0 unknown, 1 up, 2 degraded, 3 down",
                of -> ofMember(of, member -> member.health().ordinal()));
        meters.gauge(
                "millrace.endpoint.ejected",
                "Ejection state: 0 none, 1 connect backoff, 2 ejected, 3 ejected with its zone",
                of -> ofMember(of, member -> member.ejection().ordinal()));
        meters.counter(
                "millrace.endpoint.ejections",
                "Times live traffic put the endpoint into connect backoff or ejected it or its zone",
                of -> ofMember(of, MemberStatus::ejections));
        meters.gauge(
                "millrace.endpoint.agent.percent",
                "Percentage of its weight that the endpoint's agent has reported",
                of -> ofAgent(of, agent -> agent.report().percent()));
        meters.gauge(
                "millrace.endpoint.agent.failing",
                "1 while the endpoint's agent gives no valid reply, else 0",
                of -> ofAgent(of, agent -> agent.failure() == null ? 0 : 1));
    }

    private double ofAgent(Endpoint endpoint, ToDoubleFunction<AgentStatus> value) {
        return ofMember(endpoint, member -> member.agent() == null ? Double.NaN : value.applyAsDouble(member.agent()));
    }

    private double ofMember(Endpoint endpoint, ToDoubleFunction<MemberStatus> value) {
        MemberStatus member = health.shownOrNull(endpoint);
        return member == null ? Double.NaN : value.applyAsDouble(member);
    }
}
