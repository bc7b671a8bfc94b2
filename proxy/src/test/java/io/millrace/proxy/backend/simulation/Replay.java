package io.millrace.proxy.backend.simulation;

import io.millrace.proxy.testing.TestNode;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A run of several {@link Site}s at once, on the wall clock, with real nodes and sockets.
 *
 * <p>Threading: one event loop owns the models from {@link #run} on. Read their results after {@link #close}.
 */
final class Replay implements AutoCloseable {
    /** The warnings that faults and peaks cause: the events of a pool. */
    static final String EVENTS = "ENDPOINT_|ZONE_MARKED|FAILOVER|PANIC_ENTERED|POOL_EMPTY|CAPACITY_SHORT";

    private static final int TICK_MILLIS = 5;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<Site> sites = new ArrayList<>();
    private final List<ReplayServer> servers = new ArrayList<>();
    private final List<TestNode> nodes = new ArrayList<>();
    /** A request names its call by the index in this list. */
    private final List<Call> calls = new ArrayList<>();

    private volatile double longestStep;

    /** Starts the servers and nodes of a site, in place of {@link Site#start}. */
    void add(Site site, String poolKeys) throws Exception {
        int first = servers.size();
        for (Backend backend : site.backends) {
            servers.add(new ReplayServer(loop, backend, calls));
        }
        String pool = site.poolText(
                poolKeys, backend -> servers.get(first + backend.place).address());
        List<ReplayClient> clients = new ArrayList<>();
        for (int i = 0; i < site.nodeCount; i++) {
            TestNode node = TestNode.start(
                    1, """
                    listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, pool: site-%1$d } ]
                    pools: [ %2$s ]
                    """.formatted(sites.size(), pool.replace("name: p,", "name: site-" + sites.size() + ",")));
            nodes.add(node);
            clients.add(new ReplayClient(loop, node));
        }
        site.balancer = call -> {
            calls.add(call);
            clients.get(call.node).send(call, calls.size() - 1);
        };
        sites.add(site);
    }

    /** Errors: whatever a model throws. */
    void run(int seconds) throws InterruptedException {
        long startNanos = System.nanoTime();
        Future<?> ticks = loop.scheduleWithFixedDelay(
                () -> advanceTo((System.nanoTime() - startNanos) / 1e9), 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
        if (ticks.await(seconds, TimeUnit.SECONDS)) {
            throw new AssertionError("the replay has stopped", ticks.cause());
        }
        ticks.cancel(false);
        System.out.println("The longest step of the replay's clock was " + Math.round(1000 * longestStep) + " ms.");
    }

    private void advanceTo(double instant) {
        longestStep = Math.max(longestStep, instant - sites.get(0).time.now());
        sites.forEach(site -> site.run(instant - site.time.now()));
        servers.forEach(ReplayServer::followModel);
    }

    @Override
    public void close() throws IOException {
        loop.shutdownGracefully(0, 10, TimeUnit.SECONDS).syncUninterruptibly();
        nodes.forEach(TestNode::close);
        for (ReplayServer server : servers) {
            server.releasePort();
        }
    }
}
