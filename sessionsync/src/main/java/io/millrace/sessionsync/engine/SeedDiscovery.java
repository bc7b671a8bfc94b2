package io.millrace.sessionsync.engine;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.Event;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.TCPPING;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.Responses;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** JGroups' discovery by a list of addresses, which gossip can extend and a stopping node can cut short. */
@NullMarked
final class SeedDiscovery extends TCPPING {

    /** While nobody is missing, one in this many periodic searches runs, to find views that differ in other ways. */
    static final int COMPLETE_ROUNDS = 10;

    private final AtomicInteger rounds = new AtomicInteger();
    private volatile boolean abandoned;

    SeedDiscovery() {
        setId(ClassConfigurator.getProtocolId(TCPPING.class));
    }

    @Override
    public @Nullable Object down(Event event) {
        boolean skips = event.getType() == Event.FIND_MBRS_ASYNC
                && rounds.incrementAndGet() % COMPLETE_ROUNDS != 0
                && viewHasAllHosts();
        return skips ? null : super.down(event);
    }

    private boolean viewHasAllHosts() {
        View current = view;
        Set<Object> present = new HashSet<>();
        if (current != null) {
            current.forEach(member -> present.add(down_prot.down(new Event(Event.GET_PHYSICAL_ADDRESS, member))));
        }
        return present.containsAll(initial_hosts) && present.containsAll(dynamic_hosts);
    }

    void remember(IpAddress address) {
        dynamic_hosts.addIfAbsent(address);
    }

    /** Ends every wait for responses, now and later. JGroups ignores interrupts there. */
    void abandon() {
        abandoned = true;
        synchronized (ping_responses) {
            ping_responses.values().forEach(Responses::done);
        }
    }

    @Override
    public void addResponse(Responses responses) {
        super.addResponse(responses);
        if (abandoned) {
            responses.done();
        }
    }
}
