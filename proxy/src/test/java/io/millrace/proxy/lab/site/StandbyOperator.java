package io.millrace.proxy.lab.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Pace;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Carries out the events of a {@link StandbyPlan}, and records them. A node gets one command at a time. */
@NullMarked
record StandbyOperator(StandbySite site) {
    /** How long clients write in a state that must last. */
    static final Duration STEADY = Duration.ofMillis(StandbyJudge.MOMENT_MILLIS + 1_000);

    void run(Event event) throws Exception {
        switch (event.kind()) {
            case DEAD, SILENT -> site.duringOutage(event, () -> pause(event));
            case RENAME -> rename(event);
            case UNDONE_RENAME, WRONG_STANDBY -> reloadAndRollBack(event);
            case UPGRADE -> upgrade(event);
            case KILL -> kill(event);
            case COLD_START -> withoutDns(() -> kill(event));
            default -> throw new IllegalArgumentException(event + " is no event of a standby pool");
        }
    }

    /** The name server is silent until clients have written for a while after {@code start}, however long it takes. */
    void withoutDns(History.Step start) throws Exception {
        site.duringOutage(Event.of(0, 0, Kind.SILENT, StandbySite.DNS), () -> {
            start.run();
            Pace.pause(STEADY);
        });
    }

    private static void pause(Event event) {
        Pace.pause(Duration.ofMillis(event.lengthMillis()));
    }

    private List<StandbyNode> nodes(Event event) {
        return event.targets().stream().map(site::node).toList();
    }

    private void rename(Event event) throws Exception {
        for (StandbyNode node : nodes(event)) {
            synchronized (node) {
                site.history.during(event.kind(), List.of(node.name), () -> reload(node, event.kind()));
            }
            if (node.name.equals(event.target())) {
                pause(event);
            }
        }
    }

    private static void reload(StandbyNode node, Kind kind) throws Exception {
        synchronized (node) {
            node.write(kind);
            node.post("/reload", "{}", 200);
        }
    }

    private void reloadAndRollBack(Event event) throws Exception {
        site.history.during(event.kind(), event.targets(), () -> {
            for (StandbyNode node : nodes(event)) {
                reload(node, event.kind());
            }
            pause(event);
            for (StandbyNode node : nodes(event)) {
                synchronized (node) {
                    node.write(Kind.GOOD_RELOAD);
                    // A restart loses the previous configuration.
                    if (node.post("/rollback", "{}", 200, 409) == 409) {
                        node.post("/reload", "{}", 200);
                    }
                }
            }
        });
    }

    private void upgrade(Event event) throws Exception {
        for (StandbyNode node : nodes(event)) {
            synchronized (node) {
                site.history.during(event.kind(), List.of(node.name), () -> succeeds(node.upgrade()));
            }
        }
    }

    /** The targets are down together, so that only their state directories have the holds. */
    private void kill(Event event) throws Exception {
        List<StandbyNode> nodes = nodes(event);
        synchronized (nodes.getFirst()) {
            synchronized (nodes.getLast()) {
                site.history.during(event.kind(), event.targets(), () -> {
                    for (StandbyNode node : nodes) {
                        node.stop(false);
                        if (event.kind() == Kind.COLD_START) {
                            node.loseStoredAddresses();
                        }
                    }
                    pause(event);
                    start(nodes);
                });
            }
        }
    }

    static void start(List<StandbyNode> nodes) throws Exception {
        for (StandbyNode node : nodes) {
            node.start();
        }
        nodes.forEach(StandbyNode::awaitServing);
    }

    void failBack(StandbyNode node, String pool) throws Exception {
        site.history.during(
                Kind.FAILBACK, List.of(pool, node.name), () -> succeeds(node.ctl("failback", node.nameOf(pool))));
    }

    private static void succeeds(Shell.Result result) {
        assertThat(result.exit()).as(result.output()).isZero();
    }
}
