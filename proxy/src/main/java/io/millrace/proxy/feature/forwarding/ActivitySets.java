package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Reports in the sets that the rules of {@link Ruleset} fill. The time that an element has left gives its age. */
@NullMarked
record ActivitySets(NftTable table, KeyLayout layout, long eventMillis, List<String> sets, String reported)
        implements Activity {
    private static final String FRESH = "fresh";
    private static final String ENDED = "ended";

    static ActivitySets ofFlows(NftTable table, Service service) {
        return new ActivitySets(
                table,
                KeyLayout.ofFlows(service),
                eventMillis(service),
                service.tcp() ? List.of(FRESH, "changed", ENDED) : List.of(FRESH, "changed"),
                "reported");
    }

    static ActivitySets ofSessions(NftTable table, Service service) {
        return new ActivitySets(
                table,
                KeyLayout.ofSessions(service),
                eventMillis(service),
                List.of("sessions_changed"),
                "sessions_reported");
    }

    /** How long a report waits. No FIN withdraws that of a UDP flow, so those would pile up. */
    static long eventMillis(Service service) {
        return service.tcp() ? TimeUnit.DAYS.toMillis(1) : TimeUnit.MINUTES.toMillis(2);
    }

    @Override
    public List<Report> take() throws IOException {
        List<Report> reports = new ArrayList<>();
        for (String set : sets) {
            // A dump of a changing set can repeat an element.
            Map<FlowKey, Long> ages = new HashMap<>();
            table.list(set, BATCH)
                    .forEach(element ->
                            ages.put(layout.decode(element.key()), Math.max(0, eventMillis - element.millis())));
            table.discard(set, layout.elements(ages.keySet(), eventMillis));
            Kind kind = switch (set) {
                case FRESH -> Kind.BEGAN;
                case ENDED -> Kind.ENDED;
                default -> Kind.USED;
            };
            ages.forEach((key, age) -> reports.add(new Report(key, age, kind)));
        }
        return reports;
    }

    @Override
    public Set<FlowKey> pending(List<FlowKey> keys) throws IOException {
        Set<FlowKey> pending = new HashSet<>();
        for (String set : sets) {
            table.find(set, layout.elements(keys, 0)).forEach(element -> pending.add(layout.decode(element.key())));
        }
        return pending;
    }

    @Override
    public void watch(List<FlowKey> keys) throws IOException {
        table.discard(reported, layout.elements(keys, eventMillis));
    }
}
