package io.millrace.proxy.feature.forwarding;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The latest record of each flow, in the order of the changes. A peer reads it from a position, so the same step serves
 * a new flow, a lost message and a join. Records of closed flows stay for a while, to reach peers that are away.
 */
@NullMarked
final class FlowLog {
    /** The {@code source} of a record that did not come from a peer. */
    static final long LOCAL = 0;

    /** The number of records that all logs of a node may hold together. */
    static final class Budget {
        final int limit;
        private int used;

        Budget(int limit) {
            this.limit = limit;
        }

        boolean nearlyUsed() {
            return used >= limit - limit / 8;
        }
    }

    /** Records up to and including the position {@code end}. */
    record Page(List<FlowRecord> records, long end) {}

    private static final class Slot {
        final long position;
        final long source;

        /** Null once it is replaced or removed. */
        @Nullable
        FlowRecord record;

        Slot(long position, long source, @Nullable FlowRecord record) {
            this.position = position;
            this.source = source;
            this.record = record;
        }
    }

    private final Budget budget;
    private final Map<FlowKey, Slot> byKey = new HashMap<>();
    private final List<Slot> slots = new ArrayList<>();
    private long head;

    FlowLog(Budget budget) {
        this.budget = budget;
    }

    long head() {
        return head;
    }

    int size() {
        return byKey.size();
    }

    @Nullable
    FlowRecord get(FlowKey key) {
        Slot slot = byKey.get(key);
        return slot == null ? null : slot.record;
    }

    /** Returns false if a new key does not fit into the budget. */
    boolean put(FlowRecord record, long source) {
        remove(record.key());
        if (budget.used >= budget.limit) {
            return false;
        }
        Slot slot = new Slot(++head, source, record);
        byKey.put(record.key(), slot);
        slots.add(slot);
        budget.used++;
        return true;
    }

    void remove(FlowKey key) {
        Slot slot = byKey.remove(key);
        if (slot != null) {
            slot.record = null;
            budget.used--;
            if (slots.size() > byKey.size() + byKey.size() / 2 + 16) {
                slots.removeIf(each -> each.record == null);
            }
        }
    }

    void clear() {
        budget.used -= byKey.size();
        byKey.clear();
        slots.clear();
    }

    /** From the newest change to the oldest. The reader must not change the log. */
    void forEach(Consumer<FlowRecord> reader) {
        for (int i = slots.size() - 1; i >= 0; i--) {
            FlowRecord record = slots.get(i).record;
            if (record != null) {
                reader.accept(record);
            }
        }
    }

    /** The changes after a position, without those that came from the {@code reader}. */
    Page read(long after, int limit, long reader) {
        int found = Collections.binarySearch(
                slots, new Slot(after, LOCAL, null), Comparator.comparingLong(slot -> slot.position));
        List<FlowRecord> records = new ArrayList<>();
        for (Slot slot : slots.subList(found >= 0 ? found + 1 : -found - 1, slots.size())) {
            if (slot.record != null && slot.source != reader) {
                records.add(slot.record);
                if (records.size() == limit) {
                    return new Page(records, slot.position);
                }
            }
        }
        return new Page(records, head);
    }
}
