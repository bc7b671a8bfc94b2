package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Flows of {@code nat} in conntrack. */
@NullMarked
final class NatStore implements FlowStore {
    private final Conntrack conntrack;
    private final Targets targets;
    private final HoldBudget holds = new HoldBudget();

    NatStore(Conntrack conntrack, Targets targets) {
        this.conntrack = conntrack;
        this.targets = targets;
    }

    @Override
    public List<Stored> list(int limit) throws IOException {
        return List.copyOf(adopt(conntrack.list(
                        entry -> established(entry) && !entry.flow().isClosed(), limit))
                .values());
    }

    @Override
    public Map<FlowKey, Stored> find(List<FlowKey> keys) throws IOException {
        return adopt(conntrack.find(keys));
    }

    /* An entry must not check the TCP window: that has moved on when the connection returns from another node. */
    private Map<FlowKey, Stored> adopt(List<Conntrack.Entry> entries) throws IOException {
        conntrack.relax(keys(entries, entry -> established(entry) && entry.strict()));
        // Copies cannot have the timeout policy of the rules, so this shortens their TIME_WAIT.
        conntrack.setTimeouts(entries.stream()
                .filter(entry -> entry.flow().isClosed() && entry.millis() > SourcePorts.HOLD_MILLIS)
                .map(entry -> new Stored(entry.flow(), SourcePorts.HOLD_MILLIS))
                .toList());
        conntrack.delete(keys(entries, entry -> entry.flow().isClosed() && (entry.mark() & Marks.STALE) != 0));
        Map<FlowKey, Stored> found = new HashMap<>();
        entries.stream()
                .filter(NatStore::established)
                .forEach(entry -> found.put(entry.flow().key(), new Stored(entry.flow(), entry.millis())));
        return found;
    }

    @Override
    public void add(List<Stored> flows) throws IOException {
        int[] marks = targets.marks(
                flows.stream().map(stored -> stored.flow().endpoint()).toList());
        List<Conntrack.Entry> entries = new ArrayList<>();
        for (int i = 0; i < marks.length; i++) {
            Stored stored = flows.get(i);
            entries.add(new Conntrack.Entry(
                    stored.flow(),
                    stored.millis(),
                    marks[i] | Marks.ESTABLISHED | (stored.flow().ended() << Marks.ENDED_SHIFT),
                    false));
        }
        List<Conntrack.Entry> conflicts = conntrack.create(entries);
        // A closed connection of another client may still hold the source port.
        conntrack.delete(keys(
                conntrack.findByReply(
                        conflicts.stream().map(Conntrack.Entry::flow).toList()),
                entry -> entry.flow().isClosed()));
        conntrack.create(conflicts);
    }

    @Override
    public void renew(List<Stored> flows) throws IOException {
        conntrack.setTimeouts(flows);
    }

    @Override
    public void remove(List<Stored> flows) throws IOException {
        conntrack.delete(flows.stream().map(stored -> stored.flow().key()).toList());
    }

    /** The entry stays, so that its port is still held after a takeover. */
    @Override
    public void finish(List<Stored> flows) throws IOException {
        List<FlowKey> held = new ArrayList<>();
        List<FlowKey> freed = new ArrayList<>();
        boolean room = !flows.isEmpty() && HoldPermit.hostHasRoom();
        for (Stored stored : flows) {
            (room && holds.take(stored.flow().endpoint(), Forwarder.now()) ? held : freed)
                    .add(stored.flow().key());
        }
        conntrack.enterTimeWait(held, SourcePorts.HOLD_MILLIS);
        conntrack.delete(freed);
    }

    private static boolean established(Conntrack.Entry entry) {
        return (entry.mark() & Marks.ESTABLISHED) != 0;
    }

    private static List<FlowKey> keys(List<Conntrack.Entry> entries, Predicate<Conntrack.Entry> wanted) {
        return entries.stream().filter(wanted).map(entry -> entry.flow().key()).toList();
    }
}
