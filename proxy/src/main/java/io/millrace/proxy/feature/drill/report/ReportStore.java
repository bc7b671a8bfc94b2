package io.millrace.proxy.feature.drill.report;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.control.decision.StateDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recent reports, in memory and in the {@code drills} directory of the state directory if there is one.
 *
 * <p>Threading: any thread may read. One thread at a time loads and saves.
 */
@NullMarked
final class ReportStore {
    static final int KEPT = 20;

    private static final Logger LOG = LoggerFactory.getLogger(ReportStore.class);
    private static final int FORMAT = 1;
    private static final String SUFFIX = ".json";
    private static final Pattern ID = Pattern.compile("[0-9A-Za-z-]{1,64}");

    private record StoredReport(int format, DrillReport report) {}

    private final @Nullable Path directory;
    /** In the order in which this node learned of the drills, which does not depend on anybody's clock. */
    private final Map<String, DrillReport> reports = new LinkedHashMap<>();

    private final List<String> damaged = new ArrayList<>();
    private volatile @Nullable String writeProblem;

    ReportStore(@Nullable Path stateDirectory) {
        this.directory = stateDirectory == null ? null : stateDirectory.resolve("drills");
    }

    /** Reads the stored reports. A file that cannot be used is reported and left alone. */
    synchronized void load() {
        if (directory == null || !Files.isDirectory(directory)) {
            return;
        }
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> all = files.filter(file -> file.toString().endsWith(SUFFIX))
                    .sorted()
                    .toList();
            all.subList(Math.max(0, all.size() - 2 * KEPT), all.size()).forEach(this::load);
        } catch (IOException | UncheckedIOException e) {
            skip(directory, "cannot be listed: " + e.getMessage());
        }
    }

    private void load(Path file) {
        try {
            if (!Files.isRegularFile(file) || Files.size(file) > ReportJson.MAX_BYTES) {
                throw new IOException("not a report");
            }
            JsonNode json = ReportJson.tree(Files.readAllBytes(file));
            int format = json.required("format").asInt();
            if (format != FORMAT) {
                skip(file, "has format " + format + " (expected: " + FORMAT + ")");
                return;
            }
            DrillReport report =
                    checked(ReportJson.read(json, StoredReport.class).report());
            put(report.complete() && !report.returning() ? report : report.interrupted());
        } catch (IOException | RuntimeException e) {
            LOG.debug("reading {} failed", file, e);
            skip(file, "is damaged or unreadable");
        }
    }

    /** Throws unless the report can be shown and its ID can be a file name. */
    static DrillReport checked(DrillReport report) {
        if (!ID.matcher(report.id()).matches() || ReportPage.of(report).isEmpty()) {
            throw new IllegalArgumentException("not a report");
        }
        return report;
    }

    private void skip(Path file, String why) {
        String problem = "drill report " + file + " " + why + "; it is skipped";
        damaged.add(problem);
        LOG.warn("{}", problem);
    }

    /** Keeps a report in memory, in place of an earlier version. */
    synchronized void put(DrillReport report) {
        reports.put(report.id(), report);
    }

    /** Writes a report to its file, and removes the oldest reports beyond {@link #KEPT}. */
    void save(DrillReport report) {
        List<String> dropped = dropOldest();
        if (directory == null) {
            return;
        }
        try {
            Files.createDirectories(directory);
            for (String id : dropped) {
                Files.deleteIfExists(directory.resolve(id + SUFFIX));
            }
            StateDirectory.writeAtomically(
                    directory.resolve(report.id() + SUFFIX),
                    directory.resolve("report.tmp"),
                    ReportJson.write(new StoredReport(FORMAT, report)));
            writeProblem = null;
        } catch (IOException e) {
            String problem = "cannot write drill reports to " + directory + ": " + StateDirectory.describe(e);
            if (!problem.equals(writeProblem)) {
                LOG.error("{}; they are kept in memory", problem);
            }
            writeProblem = problem;
        }
    }

    private synchronized List<String> dropOldest() {
        List<String> oldest = reports.keySet().stream()
                .limit(Math.max(0, reports.size() - KEPT))
                .toList();
        oldest.forEach(reports::remove);
        return oldest;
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

    synchronized List<String> problems() {
        return Stream.concat(damaged.stream(), Stream.ofNullable(writeProblem)).toList();
    }
}
