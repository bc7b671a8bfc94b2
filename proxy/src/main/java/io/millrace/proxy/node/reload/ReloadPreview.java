package io.millrace.proxy.node.reload;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.session.Departures;
import io.millrace.proxy.config.AffinityConfig;
import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ConfigText;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.config.value.AccessFile;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.PortRange;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.RollbackPart;
import io.millrace.proxy.control.client.Problems;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.PreviewReport;
import io.millrace.proxy.control.report.PreviewReport.MovedSessions;
import io.millrace.proxy.control.report.PreviewReport.TrialResult;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.node.CookieSecrets;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.TlsSetup;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.RequestSample.SampledRequest;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a reload of the file would do. It reads files and sends probes, but binds nothing and changes no state, metric
 * or event. Threading: any thread but a worker.
 */
@NullMarked
public final class ReloadPreview {
    private final Node node;
    private final Reloads reloads;
    private final BiConsumer<Config, Loading> checkAdmin;
    /** What a reload cannot change is still as this says. */
    private final Config started;

    /** @param checkAdmin checks the files of the {@code admin} section */
    public ReloadPreview(Node node, Reloads reloads, BiConsumer<Config, Loading> checkAdmin) {
        this.node = node;
        this.reloads = reloads;
        this.checkAdmin = checkAdmin;
        this.started = reloads.running().config();
    }

    /** Why a reload would refuse the file; empty if it would not. */
    public List<String> problems() {
        ConfigReader.Result result = reloads.readFile();
        if (!(result instanceof ConfigReader.Valid next)) {
            return lines(Problems.of((ConfigReader.Invalid) result));
        }
        Loading files = new Loading();
        load(next, files);
        return lines(files.problems());
    }

    /** Null if the configuration is too large. */
    private @Nullable TlsSetup load(ConfigReader.Valid read, Loading files) {
        Config config = read.config();
        String tooLarge;
        try {
            tooLarge = node.memoryProblemOrNull(config);
            if (tooLarge == null) {
                CookieSecrets.load(config, files);
                checkAdmin.accept(config, files);
                Extensions.of(Feature.class).forEach(feature -> feature.checkFiles(config, files, node.context()));
                return node.tls().material().tls().trial(config, files);
            }
        } catch (HeapRoom.FullException full) {
            tooLarge = Objects.requireNonNull(full.getMessage());
        }
        files.refuse(new ConfigProblem(read.text().file(), 0, 0, "", tooLarge));
        return null;
    }

    private static List<String> lines(List<ConfigProblem> problems) {
        return problems.stream().map(ConfigProblem::toString).toList();
    }

    public PreviewReport run() {
        ConfigReader.Result result = reloads.readFile();
        if (!(result instanceof ConfigReader.Valid read)) {
            return PreviewReport.refused(lines(Problems.of((ConfigReader.Invalid) result)));
        }
        Config next = node.forecast(read.config());
        Loading files = new Loading();
        TlsSetup tls = load(read, files);
        if (tls == null || !files.problems().isEmpty()) {
            return PreviewReport.refused(lines(files.problems()));
        }
        InForce active = node.inForce();
        Set<String> notes = new LinkedHashSet<>();
        List<String> differences = differences(reloads.running().text(), read.text(), notes);
        active.config().listeners().forEach(listener -> noteUnsampled(listener, next, notes));
        noteCookies(active.pools(), next, notes);
        node.context().parts(RollbackPart.class).forEach(part -> notes.addAll(part.losses(next)));
        List<TrialResult> trials = new EndpointTrials(node, read.config(), tls, notes).run();
        notes.addAll(lines(read.warnings()));
        notes.addAll(files.warnings());
        Map<String, List<SampledRequest>> samples = samples(active);
        return new PreviewReport(
                List.of(),
                PreviewReport.limited(differences),
                samples.values().stream().mapToInt(List::size).sum(),
                RouteForecast.of(samples, active.config(), next),
                trials,
                EndingSessions.count(node, next).entrySet().stream()
                        .map(pool -> new MovedSessions(pool.getKey(), pool.getValue()))
                        .limit(PreviewReport.MAX_ITEMS)
                        .toList(),
                needsUpgrade(started, next),
                PreviewReport.limited(List.copyOf(notes)));
    }

    private static List<String> differences(ConfigText running, ConfigText next, Set<String> notes) {
        try {
            List<String> differences =
                    new ArrayList<>(ConfigDiff.between(running.forComparison(), next.forComparison()));
            for (AccessFile before : running.accessFiles()) {
                next.accessFiles().stream()
                        .filter(after -> after.path().equals(before.path()) && !after.equals(before))
                        .forEach(after -> differences.add(
                                "~ %s: %d -> %d entries".formatted(after.path(), before.size(), after.size())));
            }
            if (differences.isEmpty() && !running.sha256().equals(next.sha256())) {
                notes.add("the file differs only in comments or formatting");
            }
            return List.copyOf(differences);
        } catch (HeapRoom.FullException full) {
            notes.add("the differences are not listed, because a comparison " + full.getMessage());
            return List.of();
        }
    }

    private Map<String, List<SampledRequest>> samples(InForce active) {
        Map<HttpCounters, String> names = new HashMap<>();
        active.listeners()
                .forEach(bound -> names.put(
                        bound.listener().httpCounters(), bound.config().name()));
        return node.recentRequests().stream()
                .filter(request -> names.containsKey(request.listener()))
                .collect(Collectors.groupingBy(request -> names.get(request.listener())));
    }

    /** What the sample of HTTP requests does not show. */
    private static void noteUnsampled(ListenerConfig listener, Config next, Set<String> notes) {
        String name = "listener " + listener.name() + ": ";
        List<InetSocketAddress> closed = new ArrayList<>(listener.binds());
        next.listeners().forEach(other -> closed.removeIf(RouteForecast.takes(other, listener)));
        PortRange.texts(closed, listener.ranges(), IpLiteral::textWithPort)
                .forEach(bind -> notes.add(name + bind + " would be closed, which a guard cannot notice"));
        ListenerConfig successor = RouteForecast.successor(listener, next);
        if (successor == null || listener.protocol().speaksHttp()) {
            return;
        }
        if (!Objects.equals(listener.pool(), successor.pool())) {
            notes.add(name + "all new clients would go to pool " + successor.pool() + " instead of " + listener.pool());
        } else if (!listener.routes().equals(successor.routes())) {
            notes.add(name + "its routes change, and TLS server names are not sampled");
        }
    }

    private static void noteCookies(List<Pool> pools, Config next, Set<String> notes) {
        Map<String, PoolConfig> nextPools = next.pools().stream().collect(Collectors.toMap(PoolConfig::name, p -> p));
        for (Pool pool : pools) {
            AffinityConfig affinity = pool.config().affinity();
            if (affinity != null
                    && affinity.cookie() != null
                    && !Departures.losingSessions(pool.config(), nextPools.get(pool.name()))
                            .isEmpty()) {
                notes.add("pool " + pool.name() + ": clients with a sticky cookie would move, and cannot be counted");
            }
        }
    }

    static List<String> needsUpgrade(Config started, Config next) {
        NodeConfig before = started.node();
        NodeConfig after = next.node();
        ClusterConfig cluster = started.cluster();
        Map<String, Boolean> same = new LinkedHashMap<>();
        same.put("node.workers", before.workers() == after.workers());
        same.put("node.transport", before.transport() == after.transport());
        same.put("node.prioritize-traffic", before.prioritizeTraffic() == after.prioritizeTraffic());
        same.put("node.state-dir", before.hasSameStateDir(after));
        same.put("node.name", cluster == null || before.name().equals(after.name()));
        same.put(
                "cluster",
                next.cluster() == null ? cluster == null : cluster != null && cluster.joinsAs(next.cluster()));
        same.values().removeIf(unchanged -> unchanged);
        return List.copyOf(same.keySet());
    }
}
