package io.millrace.sessionsync.engine;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jspecify.annotations.NullMarked;

/**
 * JGroups' failure detector with one heartbeat for each member. The library multicasts it, and over TCP one thread sends
 * a multicast to all members in turn, so heartbeats would wait for every connect to an unreachable member.
 */
@NullMarked
final class Heartbeats extends FD_ALL3 {

    Heartbeats() {
        setId(ClassConfigurator.getProtocolId(FD_ALL3.class));
    }

    @Override
    protected void startHeartbeatSender() {
        lock.lock();
        try {
            if (!isHeartbeatSenderRunning()) {
                // Sending only queues, so it runs on the timer's own thread.
                heartbeat_sender = timer.scheduleWithFixedDelay(this::send, 0, interval, TimeUnit.MILLISECONDS, false);
            }
        } finally {
            lock.unlock();
        }
    }

    private void send() {
        for (Address member : currentMembers()) {
            if (!member.equals(local_addr)) {
                down_prot.down(new EmptyMessage(member).putHeader(id, new HeartbeatHeader()));
            }
        }
    }

    private synchronized List<Address> currentMembers() {
        return List.copyOf(members);
    }
}
