package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Two workers under one budget, with a hand-moved clock and task queues that the test runs. */
@ExtendWith(CleanState.class)
@ExpectedLog("memory budget of 8 MiB reached")
final class WorkerMemoryTest {
    private static final int KIB = 1024;
    private static final int LIMIT = 8 * 1024 * KIB;

    private final MemoryBudget budget = new MemoryBudget();
    private final Loop first = new Loop();
    private final Loop second = new Loop();
    private long nowNanos;

    private final class Loop {
        final Queue<Runnable> tasks = new ArrayDeque<>();
        final WorkerMemory memory = new WorkerMemory(budget, new ConnectionList(), tasks::add, () -> nowNanos);

        /** Adds holders, each in a socket event of its own. */
        List<Holder> add(int count, HolderState state, int bytes) {
            return IntStream.range(0, count)
                    .mapToObj(i -> {
                        Holder holder = new Holder(memory, state, bytes);
                        memory.add(holder);
                        memory.noteGrowth(bytes);
                        memory.enforce();
                        return holder;
                    })
                    .toList();
        }
    }

    private static final class Holder implements MemoryHolder {
        private final WorkerMemory memory;
        private final HolderState state;
        private final int bytes;
        boolean shed;

        Holder(WorkerMemory memory, HolderState state, int bytes) {
            this.memory = memory;
            this.state = state;
            this.bytes = bytes;
        }

        @Override
        public void measure(Footprint footprint) {
            footprint.add(bytes);
            footprint.end(state);
        }

        @Override
        public void shed(HolderState held, long wanted) {
            shed = true;
            memory.remove(this);
            memory.countShed(ShedKind.REQUEST);
        }
    }

    @BeforeEach
    void limit() {
        budget.limitBytes(LIMIT);
        runTasks();
    }

    private void runTasks() {
        while (!first.tasks.isEmpty() || !second.tasks.isEmpty()) {
            (first.tasks.isEmpty() ? second : first).tasks.remove().run();
        }
    }

    private void tick() {
        nowNanos += TimeUnit.SECONDS.toNanos(1);
        first.memory.tick();
        second.memory.tick();
        runTasks();
    }

    @Test
    void oneWorkerMayUseNearlyAllOfTheBudget() {
        List<Holder> held = first.add(112, HolderState.STALLED, 64 * KIB);
        tick();
        assertThat(held).noneMatch(holder -> holder.shed);
        assertThat(budget.usedBytes()).isEqualTo(112 * 64 * KIB);
    }

    @Test
    void trafficThatIsNotHeldShedsNothing() {
        List<Holder> held = first.add(100, HolderState.STALLED, 64 * KIB);
        for (int i = 0; i < 10_000; i++) {
            first.memory.noteRead(32 * KIB);
            first.memory.enforce();
            assertThat(first.memory.exhausted()).isFalse();
        }
        assertThat(held).noneMatch(holder -> holder.shed);
    }

    @Test
    void shedsWithinOneTurnTheLargestAndOldestFirst() {
        List<Holder> small = first.add(100, HolderState.STALLED, 16 * KIB);
        List<Holder> large = first.add(1000, HolderState.STALLED, 64 * KIB);
        assertThat(small).noneMatch(holder -> holder.shed);
        assertThat(large.subList(0, 890)).allMatch(holder -> holder.shed);
        assertThat(large.subList(920, 1000)).noneMatch(holder -> holder.shed);
        assertThat(budget.shed(ShedKind.REQUEST).sum()).isBetween(890L, 920L);
    }

    @Test
    void stalledHoldersOfAnotherWorkerGoBeforeHealthyOnesHere() {
        List<Holder> stalled = second.add(64, HolderState.STALLED, 64 * KIB);
        tick();
        List<Holder> healthy = first.add(36, HolderState.ACTIVE, 128 * KIB);
        runTasks();
        assertThat(healthy).noneMatch(holder -> holder.shed);
        assertThat(stalled).anyMatch(holder -> holder.shed);
        assertThat(budget.usedBytes()).isLessThanOrEqualTo(LIMIT);
    }

    @Test
    void aWorkerThatStandsStillDoesNotLetTheOtherGrowWithoutBound() {
        second.add(112, HolderState.STALLED, 64 * KIB);
        tick();
        List<Holder> added = first.add(1000, HolderState.NEW, 64 * KIB);
        long keptBytes = added.stream().filter(holder -> !holder.shed).count() * 64 * KIB;
        assertThat(keptBytes).isLessThan(LIMIT / 3);
    }

    @Test
    void newRequestsAreServedWhenHealthyConnectionsFillTheBudget() {
        List<Holder> request = first.add(1, HolderState.NEW, 64 * KIB);
        List<Holder> tunnels = first.add(3000, HolderState.ACTIVE, 4 * KIB);
        assertThat(request).noneMatch(holder -> holder.shed);
        assertThat(tunnels.get(0).shed).isTrue();
    }

    @Test
    void aSlowHandshakeOutlastsAFloodOfNewHeads() {
        List<Holder> handshake = first.add(1, HolderState.HANDSHAKING, 64 * KIB);
        List<Holder> heads = first.add(1000, HolderState.NEW, 64 * KIB);
        assertThat(handshake).noneMatch(holder -> holder.shed);
        assertThat(heads).anyMatch(holder -> holder.shed);
    }

    @Test
    void aBurstWithinOneEventIsRefused() {
        first.memory.noteGrowth(2L * LIMIT);
        assertThat(first.memory.exhausted()).isTrue();
        assertThat(second.memory.exhausted()).isFalse();
        first.memory.enforce();
        assertThat(first.memory.exhausted()).isFalse();
    }
}
