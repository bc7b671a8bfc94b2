package io.millrace.proxy.lab.site;

import static io.millrace.proxy.lab.site.StandbyJudge.MOMENT_MILLIS;
import static io.millrace.proxy.lab.site.StandbyOperator.STEADY;
import static io.millrace.proxy.lab.site.StandbySite.POOLS;
import static io.millrace.proxy.lab.site.StandbySite.PRIMARY;

import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.Pace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.NullMarked;

/** One run of a {@link StandbyPlan}: start the nodes, run its rounds while clients write, and judge. */
@NullMarked
final class StandbyRun {
    private static final long PATIENCE_MILLIS = 60_000;
    private static final Duration POLL = Duration.ofMillis(200);

    private final StandbySite site;
    private final History history;
    private final StandbyOperator operator;
    private final StandbyJudge judge;
    private final List<String> findings = new ArrayList<>();
    private volatile boolean writing = true;

    private StandbyRun(StandbySite site) {
        this.site = site;
        history = site.history;
        operator = new StandbyOperator(site);
        judge = new StandbyJudge(history, site.writes);
    }

    /** Errors: an {@link AssertionError} with the name, the findings and the events. The logs are then kept. */
    static void check(Path directory, String name, StandbyPlan plan) throws Exception {
        try (StandbySite site = new StandbySite()) {
            site.prepare(Files.createDirectory(directory.resolve(name)), plan);
            StandbyRun run = new StandbyRun(site);
            run.run(plan);
            run.judge(name, plan);
        }
    }

    private void run(StandbyPlan plan) throws Exception {
        Writers writers = new Writers(site.nodes, history, site.writes);
        Future<?> clients = site.threads.start(Executors.callable(() -> writers.run(() -> writing)));
        try {
            start(plan);
            for (int round = 0; round < plan.rounds().size(); round++) {
                runEvents(plan.rounds().get(round));
                failBack(site.nodes.get(round % site.nodes.size()));
            }
        } catch (Exception | AssertionError e) {
            findings.add("the run ended early: " + e);
        }
        writing = false;
        Background.result(clients);
    }

    private void start(StandbyPlan plan) throws Exception {
        History.Step start =
                () -> history.during(Kind.COLD_START, plan.nodes(), () -> StandbyOperator.start(site.nodes));
        if (plan.lateDns()) {
            operator.withoutDns(start);
            awaitHealthyServers();
            Pace.pause(STEADY);
        } else {
            start.run();
        }
    }

    private void runEvents(StandbyPlan.Round round) throws Exception {
        long startMillis = history.nowMillis();
        List<Future<?>> lanes = new ArrayList<>();
        lanes.add(startLane(List.of(round.failover()), startMillis, this::failOver));
        round.lanes().forEach(lane -> lanes.add(startLane(lane, startMillis, operator::run)));
        // A lane that still ran would miss its events in the history, so all end before a failure is thrown.
        List<String> failures = new ArrayList<>();
        for (Future<?> lane : lanes) {
            try {
                lane.get();
            } catch (ExecutionException e) {
                failures.add(String.valueOf(e.getCause()));
            }
        }
        if (!failures.isEmpty()) {
            throw new AssertionError(failures);
        }
    }

    private interface Action {
        void run(Event event) throws Exception;
    }

    private Future<?> startLane(List<Event> lane, long startMillis, Action action) {
        return site.threads.start(() -> {
            for (Event event : lane) {
                long dueMillis = startMillis + event.startMillis();
                Pace.pause(Duration.ofMillis(dueMillis - history.nowMillis()));
                action.run(event.lateBy(history.nowMillis() - dueMillis));
            }
            return true;
        });
    }

    private void failOver(Event outage) throws Exception {
        site.duringOutage(outage, () -> {
            for (String pool : POOLS) {
                await("the standby serves " + pool, () -> StandbyJudge.isHeld(judge.holds(pool), history.nowMillis()));
            }
        });
    }

    private void failBack(StandbyNode node) throws Exception {
        awaitHealthyServers();
        Pace.pause(STEADY);
        awaitServed();
        for (String pool : POOLS) {
            operator.failBack(node, pool);
        }
        Pace.pause(Duration.ofMillis(MOMENT_MILLIS));
        awaitServed();
    }

    private void awaitHealthyServers() throws Exception {
        for (StandbyNode node : site.nodes) {
            for (String pool : POOLS) {
                await(node.name + " sees both servers of " + pool + " healthy", () -> node.seesHealthyServers(pool));
            }
        }
    }

    /** Waits until each node has served a new write to each pool. The judge checks where it went. */
    private void awaitServed() throws Exception {
        long sinceMillis = history.nowMillis();
        await(
                "each node serves each pool",
                () -> site.writes.sent.stream()
                                .filter(write -> write.startMillis() >= sinceMillis && write.served())
                                .map(write -> List.of(write.node(), write.pool()))
                                .distinct()
                                .count()
                        == (long) site.nodes.size() * POOLS.size());
    }

    private void await(String what, Callable<Boolean> condition) throws Exception {
        long deadlineMillis = history.nowMillis() + PATIENCE_MILLIS;
        while (!condition.call()) {
            if (history.nowMillis() > deadlineMillis) {
                throw new AssertionError("expected that " + what);
            }
            Pace.pause(POLL);
        }
    }

    private void judge(String name, StandbyPlan plan) throws IOException {
        findings.addAll(judge.findings());
        for (StandbyNode node : site.nodes) {
            Files.readAllLines(node.log).stream()
                    .filter(SiteRun.BUG.asPredicate())
                    .findFirst()
                    .ifPresent(line -> findings.add("the log of " + node.name + " shows a bug: " + line));
        }
        String summary = "standby %s: %d s, %d events, %d writes, %d at the primary, %d at the standby, %d findings"
                .formatted(
                        name,
                        history.nowMillis() / 1000,
                        history.periods.size(),
                        site.writes.sent.size(),
                        receivedBy(PRIMARY),
                        receivedBy(StandbySite.STANDBY),
                        findings.size());
        OwnNetwork.report(summary);
        if (!findings.isEmpty()) {
            throw new AssertionError(String.join(
                    "\n",
                    summary,
                    String.join("\n", findings),
                    "host names: " + plan.named(),
                    history.describe(),
                    "logs: " + keepLogs(name)));
        }
    }

    private long receivedBy(String server) {
        return site.writes.received.stream()
                .filter(write -> write.server().equals(server))
                .count();
    }

    private Path keepLogs(String name) throws IOException {
        Path kept = Files.createDirectories(Path.of("target", "site-test", "standby-" + name));
        Files.write(
                kept.resolve("sent.log"),
                site.writes.sent.stream().map(Object::toString).toList());
        Files.write(
                kept.resolve("received.log"),
                site.writes.received.stream().map(Object::toString).toList());
        for (StandbyNode node : site.nodes) {
            Files.write(kept.resolve(node.name + ".log"), Files.readAllBytes(node.log));
        }
        return kept.toAbsolutePath();
    }
}
