package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.EndpointConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks endpoints before they return to service, until each has passed once. Health decisions see none of the results,
 * so a server that is still starting causes no failover.
 *
 * <p>Threading: any thread; it never waits for a probe. Limits: {@value #MAX_RUNNING} probes at a time.
 */
@NullMarked
public final class TrialChecks {

    private static final int MAX_RUNNING = 64;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final CheckTiming CONNECT_TIMING =
            new CheckTiming(CONNECT_TIMEOUT, CONNECT_TIMEOUT, 1, 1, 0, CONNECT_TIMEOUT, CONNECT_TIMEOUT);

    private final NodeHealth health;
    private final Map<Check, CompletableFuture<ProbeResult>> running = new HashMap<>();
    private final Map<Check, ProbeResult> results = new HashMap<>();

    public TrialChecks(NodeHealth health) {
        this.health = health;
    }

    /** What stands in for the health check of an endpoint without one. */
    public static Check connect(EndpointConfig endpoint) {
        Target target =
                new Target(endpoint.address(), endpoint.hostName(), null, Target.ProxyHeader.NONE, endpoint.fallback());
        return new Check(new Probe.Tcp(), target, CONNECT_TIMING);
    }

    /**
     * Probes those of {@code members} that have not passed yet, and says why for each of them.
     *
     * @param udp whether the pool's endpoints take no TCP connection, so that those without a health check pass
     */
    public synchronized List<String> advance(Pool pool, Set<Traffic> members, boolean udp) {
        running.entrySet().removeIf(probe -> {
            ProbeResult result = probe.getValue().getNow(null);
            if (result != null) {
                results.put(probe.getKey(), result);
            }
            return result != null;
        });
        List<EndpointConfig> configs = pool.config().zones().stream()
                .flatMap(zone -> zone.endpoints().stream())
                .toList();
        List<String> pending = new ArrayList<>();
        for (int place = 0; place < configs.size(); place++) {
            MemberPlan member = pool.plan().members().get(place);
            Endpoint endpoint = pool.endpoints().get(place);
            String problem = null;
            if (members.contains(member.traffic()) && member.reportedDown()) {
                problem = "is DOWN in its registry";
            } else if (members.contains(member.traffic())
                    && (member.check() != null || !(udp || endpoint.lacksPort()))) {
                problem = advance(member.check() == null ? connect(configs.get(place)) : member.check(), endpoint);
            }
            if (problem != null) {
                pending.add(endpoint.identity().poolAndAddress() + " " + problem);
            }
        }
        return pending;
    }

    /** Null once the check has succeeded on any link. */
    private @Nullable String advance(Check check, Endpoint endpoint) {
        List<Check> paths = check.probe() instanceof Probe.Command
                ? List.of(check)
                : LinkPlans.overEachLink(check, endpoint.linksOrNull());
        String problem = "is being checked";
        for (Check path : paths) {
            ProbeResult result = results.get(path);
            if (result != null && result.outcome() == ProbeResult.Outcome.PASS) {
                return null;
            }
            problem = result == null ? problem : "fails its check (" + result + ")";
        }
        for (Check path : paths) {
            if (running.size() < MAX_RUNNING) {
                running.computeIfAbsent(
                        path, _ -> health.probeOnce(path, path.timing().timeout()));
            }
        }
        return problem;
    }
}
