package io.millrace.proxy.feature.forwarding;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** A kernel's flows and reports on a moved clock. It outlives the trackers that use it. */
final class FakeKernel implements FlowStore, Activity {
    static final long REPORT_MILLIS = 5_000;

    private record Entry(Flow flow, long untilMillis) {}

    private record Event(long atMillis, boolean ended) {}

    private final LongSupplier clock;
    private final Map<FlowKey, Entry> entries = new TreeMap<>();
    private final Map<FlowKey, Event> events = new TreeMap<>();
    private final Map<FlowKey, Long> quietUntil = new HashMap<>();

    /** Packets that pass between the reading of the reports and that of the flows. */
    Runnable afterTake = () -> {};

    FakeKernel(LongSupplier clock) {
        this.clock = clock;
    }

    /** A packet of an open flow passes. */
    void packet(Flow flow, long lifeMillis) {
        long now = clock.getAsLong();
        Entry before = entries.put(flow.key(), new Entry(flow, now + lifeMillis));
        if (before == null || !before.flow().equals(flow) || now >= quietUntil.getOrDefault(flow.key(), 0L)) {
            quietUntil.put(flow.key(), now + REPORT_MILLIS);
            events.put(flow.key(), new Event(now, false));
        }
    }

    void close(FlowKey key) {
        entries.remove(key);
        events.put(key, new Event(clock.getAsLong(), true));
    }

    /** As the rules do while the first report of a flow is unread. */
    void closeUnreported(FlowKey key) {
        entries.remove(key);
        events.remove(key);
    }

    /** Loses the flows, but not the reports. */
    void flush() {
        entries.clear();
    }

    List<Flow> flows() {
        return list(Integer.MAX_VALUE).stream().map(Stored::flow).toList();
    }

    @Override
    public List<Stored> list(int limit) {
        return find(List.copyOf(entries.keySet())).values().stream()
                .limit(limit)
                .toList();
    }

    @Override
    public Map<FlowKey, Stored> find(List<FlowKey> keys) {
        entries.values().removeIf(entry -> entry.untilMillis() <= clock.getAsLong());
        Map<FlowKey, Stored> found = new TreeMap<>();
        keys.stream()
                .map(entries::get)
                .filter(Objects::nonNull)
                .forEach(entry -> found.put(
                        entry.flow().key(), new Stored(entry.flow(), entry.untilMillis() - clock.getAsLong())));
        return found;
    }

    @Override
    public void add(List<Stored> flows) {
        flows.forEach(each ->
                entries.putIfAbsent(each.flow().key(), new Entry(each.flow(), clock.getAsLong() + each.millis())));
    }

    @Override
    public void renew(List<Stored> flows) {
        remove(flows);
        add(flows);
    }

    @Override
    public void remove(List<Stored> flows) {
        flows.forEach(each -> entries.remove(each.flow().key()));
    }

    @Override
    public List<Report> take() {
        List<Report> reports = new ArrayList<>();
        events.forEach((key, event) -> reports.add(
                new Report(key, clock.getAsLong() - event.atMillis(), event.ended() ? Kind.ENDED : Kind.USED)));
        events.clear();
        afterTake.run();
        return reports;
    }

    @Override
    public Set<FlowKey> pending(List<FlowKey> keys) {
        return keys.stream().filter(events::containsKey).collect(Collectors.toSet());
    }

    @Override
    public void watch(List<FlowKey> keys) {
        keys.forEach(quietUntil::remove);
    }
}
