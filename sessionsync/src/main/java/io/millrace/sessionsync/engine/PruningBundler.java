package io.millrace.sessionsync.engine;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.protocols.PerDestinationBundler;

/**
 * The library's queue and thread for each destination, which end when nothing was sent there for a minute or two.
 *
 * <p>Threading: any thread. Errors: a message that is sent at that very moment is lost, as on a network.
 * <br>Why: the library ends only those of members that left, and keeps one for every address that a peer's name ever had.
 */
final class PruningBundler extends PerDestinationBundler {
    private final Set<Address> written = ConcurrentHashMap.newKeySet();

    PruningBundler() {
        useSingleSenderThread(false);
    }

    /* The timer ends with the channel. */
    @Override
    public void start() {
        super.start();
        transport.getTimer().scheduleWithFixedDelay(this::prune, 1, 1, TimeUnit.MINUTES);
    }

    @Override
    public void doSend(Message message) throws Exception {
        written.add(message.getDest() == null ? NULL : message.getDest());
        super.doSend(message);
    }

    /** Ends those to which nothing was sent since the last call. */
    void prune() {
        List<Address> idle =
                dests.keySet().stream().filter(to -> !written.contains(to)).toList();
        written.clear();
        removeLeftMembers(idle);
    }
}
