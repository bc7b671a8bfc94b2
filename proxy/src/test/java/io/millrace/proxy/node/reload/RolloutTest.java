package io.millrace.proxy.node.reload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.report.RolloutReport.RolloutNode;
import io.millrace.proxy.control.report.RolloutReport.RolloutState;
import io.millrace.proxy.control.report.RolloutReport.RolloutStep;
import io.millrace.proxy.node.reload.Rollout.RolloutAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RolloutTest {
    private static final Duration WINDOW = Duration.ofSeconds(30);
    private static final Duration LONG = Duration.ofMinutes(5);

    private static Rollout rollout(List<RolloutStep> steps, boolean committed, String abort) {
        List<RolloutNode> nodes = IntStream.range(0, steps.size())
                .mapToObj(node -> new RolloutNode("n" + node, steps.get(node), "why"))
                .toList();
        return new Rollout("id", WINDOW, nodes, List.of(), committed, abort, null);
    }

    /** Nodes act in a random order on records that arrive late; one may fail, or never answer. */
    @Test
    void oneNodeReloadsAtATimeAndInTheEndAllHaveTheChangeOrNone() {
        for (int seed = 0; seed < 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int size = 1 + random.nextInt(4);
            int failing = random.nextInt(2 * size);
            int mute = random.nextInt(4 * size);
            List<RolloutStep> steps = new ArrayList<>(Collections.nCopies(size, RolloutStep.ASKED));
            List<List<RolloutStep>> views = Stream.<List<RolloutStep>>generate(() -> new ArrayList<>(steps))
                    .limit(size)
                    .toList();
            boolean committed = false;
            String abort = null;
            for (int turn = 0; turn < 1_200; turn++) {
                int node = random.nextInt(size);
                int heard = random.nextInt(size);
                views.get(node).set(heard, steps.get(heard));
                views.get(node).set(node, steps.get(node));
                Rollout seen = rollout(views.get(node), committed, abort);
                switch (node == mute
                        ? RolloutAction.WAIT
                        : seen.next("n" + node, turn < 1_000 ? Duration.ZERO : LONG)) {
                    case WAIT -> {}
                    case CHECK -> steps.set(node, RolloutStep.READY);
                    case RELOAD -> {
                        assertThat(steps).as("seed %d", seed).doesNotContain(RolloutStep.WATCHING, RolloutStep.ASKED);
                        steps.set(node, RolloutStep.WATCHING);
                    }
                    case FOLLOW_GUARD -> steps.set(node, node == failing ? RolloutStep.FAILED : RolloutStep.KEPT);
                    case COMMIT -> committed = true;
                    case ABORT -> abort = seen.overdue();
                    case UNDO -> steps.set(node, RolloutStep.UNDONE);
                }
            }
            assertThat(committed).as("seed %d", seed).isEqualTo(failing >= size && mute >= size);
            assertThat(Collections.frequency(steps, RolloutStep.KEPT))
                    .as("seed %d", seed)
                    .isEqualTo(committed ? size : 0);
        }
    }

    @Test
    void aNodeThatNeverChecksItsFileIsNamed() {
        Rollout rollout = rollout(List.of(RolloutStep.READY, RolloutStep.ASKED), false, null);

        assertThat(rollout.next("n0", Rollout.CHECK_PATIENCE)).isEqualTo(RolloutAction.WAIT);
        assertThat(rollout.next("n0", Rollout.CHECK_PATIENCE.plusMillis(1))).isEqualTo(RolloutAction.ABORT);
        assertThat(rollout.overdue()).isEqualTo("no reply from n1 within 10 s");
    }

    @Test
    void aNodeThatIsLostInItsTurnUndoesAllWithoutBeingWaitedFor() {
        List<RolloutStep> steps = List.of(RolloutStep.KEPT, RolloutStep.WATCHING);
        Rollout waiting = rollout(steps, false, null);

        assertThat(waiting.next("n0", WINDOW)).isEqualTo(RolloutAction.WAIT);
        assertThat(waiting.next("n0", LONG)).isEqualTo(RolloutAction.ABORT);
        assertThat(rollout(steps, false, waiting.overdue()).next("n0", LONG)).isEqualTo(RolloutAction.UNDO);
        Rollout undone = rollout(List.of(RolloutStep.UNDONE, RolloutStep.WATCHING), false, waiting.overdue());
        assertThat(undone.report("n0"::equals).state()).isEqualTo(RolloutState.UNDONE);
        assertThat(undone.report(name -> true).state()).isEqualTo(RolloutState.UNDOING);
    }

    @Test
    void theAbortOfANodeThatWasCutOffDoesNotUndoACommit() {
        Rollout rollout = rollout(List.of(RolloutStep.KEPT, RolloutStep.UNDONE), true, "late");

        assertThat(rollout.next("n0", LONG)).isEqualTo(RolloutAction.WAIT);
    }
}
