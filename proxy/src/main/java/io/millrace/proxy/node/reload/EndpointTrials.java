package io.millrace.proxy.node.reload;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.proxy.backend.health.TrialChecks;
import io.millrace.proxy.backend.name.SingleFamilyPools;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.HealthCheckConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.control.report.PreviewReport.TrialResult;
import io.millrace.proxy.net.tls.CheckMaterial;
import io.millrace.proxy.net.tls.ClientTls;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.TlsSetup;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One probe of each endpoint that a configuration adds, or checks in another way.
 *
 * <p>Limits: {@value #MAX_PROBES} probes, all at once. With the host names it takes less than the 4 s that a rollback
 * may wait behind it in the admin API.
 */
@NullMarked
final class EndpointTrials {
    private static final int MAX_PROBES = 100;
    private static final Duration NAME_PATIENCE = Duration.ofSeconds(1);
    private static final Duration PROBE_PATIENCE = Duration.ofSeconds(2);

    /** An endpoint with all that its check depends on. */
    private record Candidate(
            String pool,
            InetSocketAddress address,
            @Nullable HealthCheckConfig check,
            UpstreamConfig upstream) {

        static Candidate of(PoolConfig pool, EndpointConfig endpoint) {
            HealthCheckConfig check = endpoint.healthCheck() != null ? endpoint.healthCheck() : pool.healthCheck();
            return new Candidate(pool.name(), endpoint.address(), check, pool.upstream());
        }
    }

    private final Node node;
    private final Config next;
    private final TlsSetup tls;
    private final Set<String> notes;
    private final Set<Candidate> known = new HashSet<>();
    private final List<CompletableFuture<TrialResult>> trials = new ArrayList<>();

    /** What cannot be probed is added to {@code notes}. */
    EndpointTrials(Node node, Config next, TlsSetup tls, Set<String> notes) {
        this.node = node;
        this.next = next;
        this.tls = tls;
        this.notes = notes;
    }

    /** Failures come first. */
    List<TrialResult> run() {
        for (Pool pool : node.inForce().pools()) {
            inService(pool.config()).forEach(endpoint -> known.add(Candidate.of(pool.config(), endpoint)));
        }
        List<PoolConfig> resolved =
                SingleFamilyPools.withoutFallback(next, node.hostNames().resolveOnce(next, NAME_PATIENCE));
        for (int i = 0; i < resolved.size(); i++) {
            PoolConfig pool = resolved.get(i);
            reportUnresolved(next.pools().get(i), pool);
            pool.zones().forEach(zone -> zone.endpoints().forEach(endpoint -> start(pool, zone, endpoint)));
        }
        return trials.stream()
                .map(CompletableFuture::join)
                .sorted(Comparator.comparing(TrialResult::passed))
                .toList();
    }

    private static Stream<EndpointConfig> inService(PoolConfig pool) {
        return pool.zones().stream()
                .flatMap(zone -> zone.endpoints().stream())
                .filter(endpoint -> endpoint.state() != AdminState.MAINTENANCE);
    }

    private void reportUnresolved(PoolConfig written, PoolConfig resolved) {
        Set<String> found = inService(resolved).map(EndpointConfig::hostName).collect(Collectors.toSet());
        for (EndpointConfig endpoint : inService(written).toList()) {
            if (endpoint.hostName() != null && !found.contains(endpoint.hostName()) && hasRoom()) {
                String name = EndpointAddress.text(
                        endpoint.hostName(), endpoint.address().getPort());
                String problem = "the name gave no address of its own within " + NAME_PATIENCE.toSeconds() + " s";
                trials.add(CompletableFuture.completedFuture(new TrialResult(written.name(), name, false, problem)));
            }
        }
    }

    private boolean hasRoom() {
        if (trials.size() == MAX_PROBES) {
            notes.add("only the first " + MAX_PROBES + " new endpoints were probed");
        }
        return trials.size() < MAX_PROBES;
    }

    private void start(PoolConfig pool, ZoneConfig zone, EndpointConfig endpoint) {
        Candidate candidate = Candidate.of(pool, endpoint);
        if (endpoint.state() == AdminState.MAINTENANCE || !known.add(candidate)) {
            return;
        }
        HealthCheckConfig configured = candidate.check();
        if (!zone.via().isEmpty()) {
            notes.add("pool " + pool.name() + ": new endpoints behind links were not probed");
        } else if (configured == null && next.udpPools().contains(pool.name())) {
            notes.add("pool " + pool.name() + ": new UDP endpoints without a health check were not probed");
        } else if (configured == null && EndpointAddress.lacksPort(endpoint.address())) {
            notes.add("pool " + pool.name() + ": new endpoints without a port and a health check were not probed");
        } else if (hasRoom()) {
            ClientTls poolTls = tls.pools().get(pool.name());
            Check check = configured == null
                    ? TrialChecks.connect(endpoint)
                    : configured.of(endpoint, poolTls == null ? null : new CheckMaterial(poolTls));
            String name = EndpointAddress.text(endpoint.address());
            trials.add(node.health()
                    .probeOnce(check, PROBE_PATIENCE)
                    .thenApply(result -> new TrialResult(
                            pool.name(), name, result.outcome() == ProbeResult.Outcome.PASS, result.toString()))
                    .completeOnTimeout(
                            new TrialResult(pool.name(), name, false, "no result"),
                            2 * PROBE_PATIENCE.toMillis(),
                            TimeUnit.MILLISECONDS));
        }
    }
}
