package io.millrace.proxy.traffic.http.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.pool.RoutedPools;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.UpstreamConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class Http2UpstreamShedTest implements UpstreamConnection.Greeted {
    private final List<String> outcomes = new ArrayList<>();

    @Override
    public void onGreeted() {
        outcomes.add("connected");
    }

    @Override
    public void onGreetingFailed() {
        outcomes.add("endpoint failed");
    }

    @Override
    public void onGreetingLinkDown() {
        outcomes.add("link down");
    }

    @Test
    void aMemoryShortageIsNoConnectFailure() {
        String text = Setup.http(List.of(), List.of("upstream-protocol: h2"), "127.0.0.1:80");
        Pool pool = RoutedPools.of(
                        Pools.none(1, 1).next(TestNode.config(1, text).pools(), null, Map.of()))
                .named("app");
        try (Workers workers = new Workers(1, TestTransport.inForce(), 1, 4)) {
            Worker worker = workers.all().get(0);
            worker.submit(() -> {
                        Http2Upstream connection = Http2Upstream.over(
                                new MemorySocket(),
                                pool.endpoints().get(0),
                                new HttpUpstreams(new HttpWorker(worker, HttpUpstreams::new)),
                                pool,
                                1,
                                this);
                        connection.shed(HolderState.NEW, Long.MAX_VALUE);
                        connection.abandonGreeting();
                    })
                    .syncUninterruptibly();
        }

        assertThat(outcomes).isEmpty();
    }
}
