package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The recent reports, in memory and in the {@code drills} directory of the state directory if there is one.
 *
 * <p>Threading: any thread.
 */
@NullMarked
final class ReportStore {
    static final int KEPT = 20;

    private static final int FORMAT = 1;
    private static final String SUFFIX = ".json";
    private static final Pattern ID = Pattern.compile("[0-9A-Za-z-]{1,64}");

    private record StoredReport(int format, DrillReport report) {}

    private final @Nullable StoredFiles files;
    /** In the order in which this node learned of the drills, which does not depend on anybody's clock. */
    private final Map<String, DrillReport> reports = new LinkedHashMap<>();

    ReportStore(@Nullable StateDirectory state) {
        this.files = state == null ? null : state.files("drills", ReportJson.MAX_BYTES);
    }

    /** Reads the stored reports. */
    synchronized void load() {
        if (files == null) {
            return;
        }
        List<String> all = files.list("drills").stream()
                .filter(name -> name.endsWith(SUFFIX))
                .toList();
        for (String name : all.subList(Math.max(0, all.size() - 2 * KEPT), all.size())) {
            DrillReport report = files.load(name, ReportStore::parse);
            if (report != null) {
                put(report);
            }
        }
    }

    private static DrillReport parse(byte[] content) throws IOException {
        JsonNode json = ReportJson.tree(content);
        int format = json.required("format").asInt(0);
        if (format != FORMAT) {
            throw new IOException("of format " + format + " (expected: " + FORMAT + ")");
        }
        DrillReport report = checked(ReportJson.read(json, StoredReport.class).report());
        return report.complete() && !report.returning() ? report : report.interrupted();
    }

    /** Throws unless the report can be shown and its ID can be a file name. */
    static DrillReport checked(DrillReport report) {
        if (!ID.matcher(report.id()).matches() || ReportPage.of(report).isEmpty()) {
            throw new IllegalArgumentException("not a report");
        }
        return report;
    }

    /** Keeps a report in memory, in place of an earlier version. */
    synchronized void put(DrillReport report) {
        reports.put(report.id(), report);
    }

    /** Writes a report to its file, and removes the oldest reports beyond {@link #KEPT}. */
    synchronized void save(DrillReport report) {
        List<String> oldest = reports.keySet().stream()
                .limit(Math.max(0, reports.size() - KEPT))
                .toList();
        oldest.forEach(reports::remove);
        if (files != null) {
            files.prune("drills", oldest.stream().map(ReportStore::fileOf).toList()::contains, Instant.MAX);
            files.save(fileOf(report.id()), () -> ReportJson.write(new StoredReport(FORMAT, report)));
        }
    }

    private static String fileOf(String id) {
        return "drills/" + id + SUFFIX;
    }

    synchronized @Nullable DrillReport get(String id) {
        return reports.get(id);
    }

    /** Newest first. */
    synchronized List<DrillReport> all() {
        List<DrillReport> all = new ArrayList<>(reports.values());
        Collections.reverse(all);
        return all;
    }

    List<String> problems() {
        return files == null ? List.of() : files.problems().toList();
    }
}
