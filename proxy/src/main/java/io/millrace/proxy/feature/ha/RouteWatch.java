package io.millrace.proxy.feature.ha;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.feature.ha.HaConfig.VirtualAddress;
import java.io.IOException;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has BIRD announce the virtual addresses while the node is ready. It runs in a process of its own, because a dead or
 * frozen node cannot withdraw its routes.
 */
@NullMarked
public final class RouteWatch {
    private static final Logger LOG = LoggerFactory.getLogger(RouteWatch.class);

    private static final long INTERVAL_MILLIS = 250;

    private final List<VirtualAddress> addresses;
    private final ReadinessCheck readiness;
    private final Path socket;
    private final BirdControl bird;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private String logged = "";

    public RouteWatch(List<VirtualAddress> addresses, AdminConfig admin, Path birdSocket) {
        this.addresses = addresses;
        this.readiness = new ReadinessCheck(admin);
        this.socket = birdSocket;
        this.bird = new BirdControl(birdSocket);
    }

    /** Runs until {@link #stop}, and then withdraws the routes, since nothing would do that later. */
    public void run() throws InterruptedException {
        do {
            String problem = readiness.problem();
            // Sent each time: BIRD forgets the state when it restarts.
            update(problem == null ? missingAddress() : problem);
        } while (!stopped.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS));
        update("the watch is stopping");
    }

    /** Threading: any thread. */
    public void stop() {
        stopped.countDown();
    }

    /** Packets for an address that the machine lacks would be dropped or sent back to the router. */
    private @Nullable String missingAddress() {
        for (VirtualAddress address : addresses) {
            String route = BirdFile.hostRoute(address.ip());
            try {
                if (NetworkInterface.getByInetAddress(address.ip()) == null) {
                    return "this machine lacks an address (expected: ip address add " + route + " dev lo)";
                }
            } catch (SocketException e) {
                return "cannot list this machine's addresses: " + e.getMessage();
            }
        }
        return null;
    }

    private void update(@Nullable String problem) {
        String state;
        boolean announced = false;
        try {
            bird.announce(problem == null);
            announced = problem == null;
            state = announced ? "routes announced: the node is ready" : "routes withdrawn: " + problem;
        } catch (IOException e) {
            state = "cannot control BIRD at " + socket + ": " + e.getMessage()
                    + " (expected: BIRD running the output of millrace ha bird, and access to its socket)";
        }
        if (state.equals(logged)) {
            return;
        }
        logged = state;
        if (announced) {
            LOG.info("{}", state);
        } else {
            LOG.warn("{}", state);
        }
    }
}
