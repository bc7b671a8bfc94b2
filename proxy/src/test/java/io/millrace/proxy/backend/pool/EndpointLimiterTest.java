package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EndpointLimiterTest {
    private static final int WORKERS = 4;

    private final AtomicInteger holders = new AtomicInteger();
    private final AtomicInteger mostHolders = new AtomicInteger();
    private final CountDownLatch finished = new CountDownLatch(WORKERS);

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void racingWorkersNeitherExceedTheLimitNorMissAFreeSlot(int limit) throws InterruptedException {
        String text = """
        listeners: [ { name: l, bind: "127.0.0.1:0", protocol: tcp, pool: a } ]
        pools: [ { name: a, limits: { per-endpoint: %d, queue-timeout: 5m }, endpoints: [ 127.0.0.1:80 ] } ]
        """.formatted(limit);
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("test.yaml", text);
        Pool pool = RoutedPools.of(Pools.none(WORKERS, 1).next(valid.config().pools(), null, Map.of()))
                .named("a");
        Workers workers = new Workers(WORKERS, Transport.NIO, 1, 0);
        try {
            workers.all().forEach(worker -> worker.execute(new RepeatingClient(worker, pool)::acquire));
            assertThat(finished.await(1, TimeUnit.MINUTES)).isTrue();
        } finally {
            workers.close();
        }
        assertThat(mostHolders.get()).isBetween(1, limit);
        assertThat(pool.counters().limiter().waiting()).isZero();
    }

    private final class RepeatingClient implements EndpointSlot.Waiter {
        private final Worker worker;
        private final Pool pool;
        private final EndpointSlot slot;
        private int left = 1000;

        RepeatingClient(Worker worker, Pool pool) {
            this.worker = worker;
            this.pool = pool;
            slot = new EndpointSlot(worker, pool, this);
        }

        void acquire() {
            Endpoint endpoint = pool.endpoints().get(0);
            if (left-- == 0) {
                finished.countDown();
            } else if (slot.tryAcquire(pool, endpoint)) {
                onSlot(endpoint);
            }
        }

        @Override
        public void onSlot(Endpoint endpoint) {
            mostHolders.accumulateAndGet(holders.incrementAndGet(), Math::max);
            worker.execute(() -> {
                holders.decrementAndGet();
                slot.release();
                acquire();
            });
        }

        @Override
        public void onPickAgain() {
            throw new AssertionError("the pool has not changed");
        }

        @Override
        public void onQueueTimeout() {
            throw new AssertionError("a free slot was missed");
        }
    }
}
