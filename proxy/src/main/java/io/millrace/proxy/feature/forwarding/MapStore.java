package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.feature.forwarding.NftTable.Element;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Flows of {@code direct}, or sessions, in nftables maps from the client to the mark of the endpoint. */
@NullMarked
final class MapStore implements FlowStore {
    private interface Change {
        void apply(String map, List<Element> elements) throws IOException;
    }

    private final NftTable table;
    private final KeyLayout layout;
    private final Targets targets;

    /** By {@link Flow#ended}. They are read in the order in which a flow passes through them, so none is missed. */
    private final List<String> maps;

    MapStore(NftTable table, KeyLayout layout, Targets targets, List<String> maps) {
        this.table = table;
        this.layout = layout;
        this.targets = targets;
        this.maps = maps;
    }

    /** Skips the closing connections: nearly all have ended, and the kernel reports the others. */
    @Override
    public List<Stored> list(int limit) throws IOException {
        return read(table.list(maps.get(Flow.OPEN), limit), Flow.OPEN);
    }

    @Override
    public Map<FlowKey, Stored> find(List<FlowKey> keys) throws IOException {
        Map<FlowKey, Stored> found = new HashMap<>();
        for (int ended = 0; ended < maps.size(); ended++) {
            List<FlowKey> missing =
                    keys.stream().filter(key -> !found.containsKey(key)).toList();
            read(table.find(maps.get(ended), layout.elements(missing, 0)), ended)
                    .forEach(stored -> found.put(stored.flow().key(), stored));
        }
        return found;
    }

    private List<Stored> read(List<Element> elements, int ended) {
        List<Stored> flows = new ArrayList<>();
        for (Element element : elements) {
            InetSocketAddress endpoint = targets.address(NftTable.number(element.data()));
            if (endpoint != null) {
                flows.add(new Stored(new Flow(layout.decode(element.key()), endpoint, 0, ended), element.millis()));
            }
        }
        return flows;
    }

    @Override
    public void add(List<Stored> flows) throws IOException {
        change(flows, table::add);
    }

    @Override
    public void renew(List<Stored> flows) throws IOException {
        change(flows, table::replace);
    }

    @Override
    public void remove(List<Stored> flows) throws IOException {
        change(flows, table::delete);
    }

    private void change(List<Stored> flows, Change change) throws IOException {
        int[] marks = targets.marks(
                flows.stream().map(stored -> stored.flow().endpoint()).toList());
        for (int ended = 0; ended < maps.size(); ended++) {
            List<Element> elements = new ArrayList<>();
            for (int i = 0; i < marks.length; i++) {
                Stored stored = flows.get(i);
                if (stored.flow().ended() == ended) {
                    elements.add(
                            new Element(layout.encode(stored.flow().key()), NftTable.bytes(marks[i]), stored.millis()));
                }
            }
            change.apply(maps.get(ended), elements);
        }
    }
}
