package io.millrace.bench.compare.events;

import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.load.Timeline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.ObjectMapper;

/**
 * One event of one proxy, and one line of a result file.
 *
 * @param format the version of this layout
 * @param pauseMillis the longest safepoint of the JVM that served at the start; 0 for other programs
 * @param stallMillis the longest time that the load generator itself was behind
 * @param detail figures that only this event has
 */
@NullMarked
record Result(
        int format,
        Setting setting,
        Event event,
        double pauseMillis,
        long residentMebibytes,
        double stallMillis,
        String detail,
        List<Timeline.Slot> slots) {
    static final int FORMAT = 1;

    private static final ObjectMapper JSON = new ObjectMapper();

    record Setting(String proxy, int sites, int rate, String machine) {
        /** Results can be compared if they agree in this. */
        String workload() {
            return String.format(
                    Locale.ROOT, "%,d %s, %,d requests a second", sites, sites == 1 ? "site" : "sites", rate);
        }
    }

    int late() {
        return slots.stream().mapToInt(Timeline.Slot::late).sum();
    }

    int lost() {
        return slots.stream().mapToInt(Timeline.Slot::lost).sum();
    }

    double longestMillis() {
        return slots.stream().mapToDouble(Timeline.Slot::longestMillis).max().orElse(0);
    }

    double seconds() {
        return (double) slots.size() / Timeline.SLOTS_PER_SECOND;
    }

    int[] lateEachSecond() {
        int[] late = new int[(int) Math.ceil(seconds())];
        for (int slot = 0; slot < slots.size(); slot++) {
            late[slot / Timeline.SLOTS_PER_SECOND] += slots.get(slot).late();
        }
        return late;
    }

    void appendTo(Path file) {
        try {
            Files.writeString(
                    file, JSON.writeValueAsString(this) + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    static List<Result> read(Path file) {
        try {
            List<Result> results = new ArrayList<>();
            for (String line : Files.readAllLines(file)) {
                if (JSON.readTree(line).path("format").asInt(0) != FORMAT) {
                    throw new CannotCompare(
                            file + ": unknown line (expected: results of events in format " + FORMAT + ")");
                }
                results.add(JSON.readValue(line, Result.class));
            }
            return results;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
