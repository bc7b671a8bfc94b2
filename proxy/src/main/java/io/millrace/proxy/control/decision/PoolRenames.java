package io.millrace.proxy.control.decision;

import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The names that stand for the same pool. A record has the subject OLD/NEW, and the new name as its value.
 *
 * <p>It counts in both directions, since a peer may not have reloaded yet. A name that this node has in its file
 * always means that pool.
 */
@NullMarked
final class PoolRenames {

    static final RecordKind KIND = new RecordKind("pool-rename/1");

    private final List<SharedRecord> records;
    private final Map<String, String> localNames = new HashMap<>();

    /** @param all oldest first */
    PoolRenames(List<SharedRecord> all, Set<String> pools) {
        records = all.stream()
                .filter(record -> KIND.matches(record.key()) && record.value() != null)
                .toList();
        Map<String, List<String>> synonyms = new HashMap<>();
        for (SharedRecord record : records) {
            String subject = record.key().subject();
            String oldName = subject.substring(0, Math.max(0, subject.indexOf('/')));
            synonyms.computeIfAbsent(oldName, _ -> new ArrayList<>()).add(newName(record));
            synonyms.computeIfAbsent(newName(record), _ -> new ArrayList<>()).add(oldName);
        }
        claim(synonyms.keySet().stream().filter(pools::contains).sorted().toList(), synonyms);
        // A pool that this node does not have goes by its newest name.
        records.reversed().forEach(record -> claim(List.of(newName(record)), synonyms));
    }

    /** Gives each unclaimed name to the nearest of these pools. */
    private void claim(List<String> pools, Map<String, List<String>> synonyms) {
        Queue<String> queue = new ArrayDeque<>();
        for (String pool : pools) {
            if (localNames.putIfAbsent(pool, pool) == null) {
                queue.add(pool);
            }
        }
        while (!queue.isEmpty()) {
            String name = queue.remove();
            for (String other : synonyms.getOrDefault(name, List.of())) {
                if (localNames.putIfAbsent(other, localName(name)) == null) {
                    queue.add(other);
                }
            }
        }
    }

    /** What this node calls the pool that has or had this name. */
    String localName(String name) {
        return localNames.getOrDefault(name, name);
    }

    static RecordKey key(String oldName, String newName) {
        return KIND.key(oldName + "/" + newName);
    }

    /** Oldest first. */
    List<SharedRecord> records() {
        return records;
    }

    static String newName(SharedRecord record) {
        return Objects.requireNonNull(record.value());
    }
}
