package io.millrace.proxy.backend.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class IdleUpstreamsTest {

    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final List<String> closed = new ArrayList<>();

    @AfterEach
    void stopWorkers() {
        workers.close();
    }

    private final class Named extends LoneUpstream {
        private final String name;

        Named(String name) {
            this.name = name;
        }

        @Override
        public void closeIdle() {
            leaveIdle();
            closed.add(name);
        }

        @Override
        public void displace() {
            closeIdle();
        }

        @Override
        protected void onEndpointDown() {
            throw new AssertionError("told although it is idle");
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private <T> T onWorker(Callable<T> action) throws Exception {
        return workers.all().get(0).loop().submit(action).get();
    }

    private Worker worker() {
        return workers.all().get(0);
    }

    @Test
    void aWorkerBorrowsSpareQuotaButNotAnothersReserve() throws Exception {
        AtomicInteger borrowed = new AtomicInteger();
        IdleUpstreams one = new IdleUpstreams(borrowed);
        IdleUpstreams other = new IdleUpstreams(borrowed);
        assertThat(fill(one)).isEqualTo(3);
        assertThat(fill(other)).isEqualTo(1);
        onWorker(one::popOrNull);
        assertThat(fill(other)).isEqualTo(2);
        assertThat(borrowed).hasValue(2);
    }

    @Test
    void aLowerQuotaAppliesToConnectionsThatAreAlreadyIdle() throws Exception {
        AtomicInteger borrowed = new AtomicInteger();
        IdleUpstreams idle = new IdleUpstreams(borrowed);
        onWorker(() -> {
            for (String name : List.of("a", "b", "c", "d")) {
                idle.tryPush(new Named(name), worker(), IdleQuota.of(100, 2));
            }
            return idle.tryPush(idle.popOrNull(), worker(), IdleQuota.of(3, 2));
        });
        assertThat(closed).containsExactly("a", "b");
        assertThat(borrowed).hasValue(1);
    }

    private int fill(IdleUpstreams idle) throws Exception {
        for (int pushed = 0; pushed < 5; pushed++) {
            onWorker(() -> idle.tryPush(new Named("a"), worker(), IdleQuota.of(4, 2)));
        }
        return idle.size();
    }

    @Test
    void givesBackTheConnectionThatBecameIdleLast() throws Exception {
        IdleUpstreams idle = new IdleUpstreams(new AtomicInteger());
        List<String> popped = onWorker(() -> {
            for (String name : List.of("a", "b", "c")) {
                assertThat(idle.tryPush(new Named(name), worker(), IdleQuota.of(10, 1)))
                        .isTrue();
            }
            return List.of(
                    idle.popOrNull().toString(),
                    idle.popOrNull().toString(),
                    idle.popOrNull().toString());
        });
        assertThat(popped).containsExactly("c", "b", "a");
        assertThat(idle.popOrNull()).isNull();
    }

    @Test
    void closesTheOldestAboveTheLimitOfTheEndpoint() throws Exception {
        IdleUpstreams idle = new IdleUpstreams(new AtomicInteger());
        onWorker(() -> {
            for (String name : List.of("a", "b", "c")) {
                assertThat(idle.tryPush(new Named(name), worker(), IdleQuota.of(2, 1)))
                        .isTrue();
            }
            return null;
        });
        assertThat(closed).containsExactly("a");
        assertThat(idle.size()).isEqualTo(2);
    }

    @Test
    void keepsNoneWhereTheLimitIsZero() throws Exception {
        assertThat(onWorker(() ->
                        new IdleUpstreams(new AtomicInteger()).tryPush(new Named("a"), worker(), IdleQuota.of(0, 1))))
                .isFalse();
    }

    @Test
    void atTheWorkersAllowanceItsOldestConnectionToAnyEndpointMakesRoom() throws Exception {
        IdleUpstreams one = new IdleUpstreams(new AtomicInteger());
        IdleUpstreams other = new IdleUpstreams(new AtomicInteger());
        List<Boolean> kept = onWorker(() -> {
            one.tryPush(new Named("a"), worker(), IdleQuota.of(10, 1));
            one.tryPush(new Named("b"), worker(), IdleQuota.of(10, 1));
            other.tryPush(new Named("c"), worker(), IdleQuota.of(10, 1));
            other.tryPush(new Named("d"), worker(), IdleQuota.of(10, 1));
            boolean fifth = other.tryPush(new Named("e"), worker(), IdleQuota.of(10, 1));
            one.tryPush(one.popOrNull(), worker(), IdleQuota.of(10, 1));
            boolean sixth = other.tryPush(new Named("f"), worker(), IdleQuota.of(10, 1));
            return List.of(fifth, sixth);
        });
        assertThat(kept).containsExactly(true, true);
        assertThat(closed).containsExactly("a", "c");
        assertThat(one.size() + other.size()).isEqualTo(4);
    }

    @Test
    void refusesWhileConnectionsThatCannotMakeRoomHoldTheAllowance() throws Exception {
        IdleUpstreams idle = new IdleUpstreams(new AtomicInteger());
        assertThat(onWorker(() -> {
                    for (int taken = 0; taken < 4; taken++) {
                        worker().idleUpstreams().tryTake();
                    }
                    return idle.tryPush(new Named("a"), worker(), IdleQuota.of(10, 1));
                }))
                .isFalse();
    }

    @Test
    void aConnectionThatLeavesFromTheMiddleLeavesTheOthersInOrder() throws Exception {
        IdleUpstreams idle = new IdleUpstreams(new AtomicInteger());
        List<String> popped = onWorker(() -> {
            Named middle = new Named("b");
            idle.tryPush(new Named("a"), worker(), IdleQuota.of(10, 1));
            idle.tryPush(middle, worker(), IdleQuota.of(10, 1));
            idle.tryPush(new Named("c"), worker(), IdleQuota.of(10, 1));
            middle.closeIdle();
            return List.of(idle.popOrNull().toString(), idle.popOrNull().toString());
        });
        assertThat(popped).containsExactly("c", "a");
        assertThat(closed).containsExactly("b");
    }

    @Test
    void closeAllClosesEveryone() throws Exception {
        IdleUpstreams idle = new IdleUpstreams(new AtomicInteger());
        onWorker(() -> {
            idle.tryPush(new Named("a"), worker(), IdleQuota.of(10, 1));
            idle.tryPush(new Named("b"), worker(), IdleQuota.of(10, 1));
            idle.closeAll();
            return null;
        });
        assertThat(closed).containsExactlyInAnyOrder("a", "b");
        assertThat(idle.size()).isZero();
    }
}
