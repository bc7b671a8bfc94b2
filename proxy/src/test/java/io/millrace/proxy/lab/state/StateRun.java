package io.millrace.proxy.lab.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Poll;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Creates the state of all rows on one node, takes the node through some steps, and compares what is left. */
final class StateRun {
    private final StateLab lab;
    private final List<Step> steps;
    private final boolean hasPeer;
    private final Map<Sample, StateRow> rows = new HashMap<>();
    /** The samples that have neither failed nor been judged. */
    private final Map<Sample, Probe.Observer> open = new ConcurrentHashMap<>();

    private final Map<String, Queue<Throwable>> failures = new HashMap<>();

    private StateRun(StateLab lab, List<Step> steps, boolean hasPeer) {
        this.lab = lab;
        this.steps = steps;
        this.hasPeer = hasPeer;
    }

    /** Returns the failures by the name of their row. With a peer, the node loses its disk in each restart. */
    static Map<String, Queue<Throwable>> failures(
            Path directory, List<StateRow> rows, List<Step> steps, boolean hasPeer) throws Exception {
        try (StateLab lab = new StateLab(Files.createTempDirectory(directory, ""))) {
            StateRun run = new StateRun(lab, steps, hasPeer);
            rows.forEach(run::addSamples);
            try {
                run.run();
            } finally {
                Path logs = Files.createDirectories(Path.of("target", "state-logs"));
                String name = (steps + (hasPeer ? "peer" : "alone"))
                        .replaceAll("\\W+", "-")
                        .substring(1);
                Files.write(logs.resolve(name + ".log"), Files.readAllBytes(lab.nodes.get(0).log));
            }
            return run.failures;
        }
    }

    private void addSamples(StateRow row) {
        failures.put(row.name(), new ConcurrentLinkedQueue<>());
        for (Probe probe : Probe.all()) {
            if (row.name().startsWith(probe.row)) {
                for (Probe.Mistake mistake : mistakesOf(probe)) {
                    addSample(row, probe, mistake, false);
                    if (probe.withdraw != null && steps.contains(Step.WITHDRAW)) {
                        addSample(row, probe, mistake, true);
                    }
                }
            }
        }
    }

    /** Null stands for a sample whose configuration stays. State that a node has only once takes turns. */
    private List<Probe.@Nullable Mistake> mistakesOf(Probe probe) {
        List<Probe.@Nullable Mistake> mistakes = new ArrayList<>();
        mistakes.add(null);
        if (steps.contains(Step.MISTAKE) || steps.contains(Step.UPGRADE_WITH_MISTAKE)) {
            mistakes.addAll(probe.mistakes);
        }
        int turn = steps.get(0) == Step.WITHDRAW ? mistakes.size() - 1 : 0;
        return probe.onePerNode ? mistakes.subList(turn, turn + 1) : mistakes;
    }

    private void addSample(StateRow row, Probe probe, Probe.@Nullable Mistake mistake, boolean withdrawn) {
        Sample sample = new Sample(probe, mistake, withdrawn, lab, lab.samples.size());
        lab.samples.add(sample);
        rows.put(sample, row);
    }

    private void run() throws Exception {
        IntStream.rangeClosed(10, hasPeer ? 11 : 10)
                .forEach(number -> lab.nodes.add(lab.closing(new StateNode(lab, number))));
        inParallel(lab.samples, sample -> sample.probe.prepare.apply(sample));
        for (StateNode node : lab.nodes) {
            node.start();
        }
        lab.nodes.forEach(StateNode::awaitReady);
        StateNode node = lab.nodes.get(0);
        // Gives it a configuration for a rollback.
        node.reloadNextRevision();
        inParallel(lab.samples, this::create);
        for (Step step : steps) {
            take(step, node);
        }
        inParallel(open.keySet(), sample -> judge(sample, steps));
    }

    private void create(Sample sample) throws Exception {
        Probe.Observer observer = sample.probe.creator.create(sample);
        if (!sample.probe.observableOnce) {
            sample.await("the state is created", observer);
        }
        open.put(sample, observer);
    }

    private void take(Step step, StateNode node) throws Exception {
        switch (step) {
            case RELOAD -> node.reloadNextRevision();
            case MISTAKE -> node.reload(true);
            case RESTORE -> node.reload(false);
            case ROLLBACK -> node.rollBack();
            case UPGRADE, UPGRADE_WITH_MISTAKE, RESTART -> replaceProcess(step, node);
            case WITHDRAW ->
                inParallel(open.keySet(), sample -> withdraw(sample, sample.withdrawn ? sample.probe.withdraw : null));
            case CLEAR ->
                inParallel(open.keySet(), sample -> {
                    if (sample.probe.clear != null) {
                        sample.probe.clear.apply(sample);
                    }
                });
        }
    }

    private void withdraw(Sample sample, Probe.@Nullable Action withdraw) throws Exception {
        if (withdraw != null) {
            withdraw.apply(sample);
            sample.await("the state is withdrawn", node -> !open.get(sample).isPresent(node));
        }
    }

    /** The API server is the only source that a new process needs. */
    private void replaceProcess(Step step, StateNode node) throws Exception {
        lab.kubernetes.fail("", 0);
        if (step == Step.UPGRADE_WITH_MISTAKE) {
            node.write(true);
        }
        ProcessHandle old = step == Step.RESTART ? node.stop() : node.upgrade();
        inParallel(open.keySet(), sample -> {
            StateRow row = rows.get(sample);
            if ((step == Step.RESTART ? row.restart() : row.upgrade()).equals("Drained")) {
                judge(sample, steps.subList(0, steps.indexOf(step)));
            }
        });
        Poll.until(() -> "the old process ends", () -> !old.isAlive());
        if (step == Step.RESTART) {
            if (hasPeer) {
                node.loseStateDirectory();
            }
            node.start();
        }
        node.awaitReady();
        lab.kubernetes.fail(".*", 503);
    }

    private void judge(Sample sample, List<Step> taken) throws Exception {
        Probe.Observer observer = open.remove(sample);
        StateRow.Fate promised = rows.get(sample).fateAfter(taken, sample, hasPeer);
        if (hasPeer && promised == StateRow.Fate.KEPT) {
            sample.await("both nodes have the state", observer);
        } else if (promised != StateRow.Fate.NOT_PROMISED) {
            assertThat(observer.isPresent(sample.node()) ? StateRow.Fate.KEPT : StateRow.Fate.LOST)
                    .isEqualTo(promised);
        }
    }

    /** A sample that fails drops out, and the others go on. */
    private void inParallel(Collection<Sample> samples, Probe.Action action) throws InterruptedException {
        Map<Sample, Future<?>> running = new HashMap<>();
        for (Sample sample : List.copyOf(samples)) {
            running.put(sample, lab.threads.start(() -> {
                action.apply(sample);
                return null;
            }));
        }
        for (Map.Entry<Sample, Future<?>> each : running.entrySet()) {
            Sample sample = each.getKey();
            try {
                each.getValue().get();
            } catch (ExecutionException e) {
                open.remove(sample);
                failures.get(rows.get(sample).name())
                        .add(new AssertionError(sample + ": " + e.getCause(), e.getCause()));
            }
        }
    }
}
