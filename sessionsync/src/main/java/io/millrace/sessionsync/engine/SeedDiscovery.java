package io.millrace.sessionsync.engine;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.PingData;
import org.jgroups.protocols.TCPPING;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.Responses;
import org.jspecify.annotations.NullMarked;

/**
 * Asks the configured addresses, and those that gossip has named, which node is there. The transport turns each
 * request and response into a link. A response also says whether its node has finished its own first search.
 */
@NullMarked
final class SeedDiscovery extends TCPPING {

    private static final long RETRY_MILLIS = 500;

    private final CountDownLatch foundCluster = new CountDownLatch(1);
    private volatile Predicate<Address> linked = address -> false;

    SeedDiscovery() {
        setId(ClassConfigurator.getProtocolId(TCPPING.class));
        setPortRange(0);
    }

    /** Searches at this interval until the channel closes. */
    void searchEvery(long intervalMillis) {
        var _ = timer.scheduleWithFixedDelay(
                this::search, intervalMillis, intervalMillis, TimeUnit.MILLISECONDS, false);
    }

    /** Sending only queues. */
    void search() {
        findMembers(null, false, new Responses(false));
    }

    /**
     * Searches until a node of a running cluster has responded, or until the time is over.
     *
     * @param hasLink the addresses that later searches leave out
     */
    void firstSearch(long timeoutMillis, Predicate<Address> hasLink) throws InterruptedException {
        for (long left = timeoutMillis; left > 0; left -= RETRY_MILLIS) {
            search();
            if (foundCluster.await(Math.min(left, RETRY_MILLIS), TimeUnit.MILLISECONDS)) {
                break;
            }
        }
        linked = hasLink;
        down(new Event(Event.BECOME_SERVER));
    }

    /** Searches this address too from now on, also after a partition. */
    void remember(IpAddress address) {
        dynamic_hosts.addIfAbsent(address);
    }

    @Override
    protected void sendDiscoveryRequest(Message request) {
        if (!linked.test(request.getDest())) {
            super.sendDiscoveryRequest(request);
        }
    }

    @Override
    protected void handleDiscoveryResponse(PingData response, Address sender) {
        super.handleDiscoveryResponse(response, sender);
        if (response.isServer()) {
            foundCluster.countDown();
        }
    }
}
