package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Proc;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/** The time and size of scrapes of {@code /metrics} with many checked endpoints, and the resident memory after them. */
@NullMarked
record ScrapeStudy(String name, String title, Door door) implements Study.OnFresh {
    private static final int INTERVAL_SECONDS = 5;

    @Override
    public List<Figure> figures() {
        return List.of(Figure.RESIDENT_MIB, Figure.FASTEST_MILLIS, Figure.SLOWEST_MILLIS, Figure.BODY_BYTES);
    }

    @Override
    @SuppressWarnings("try") // The backend only has to run.
    public Measured measure(Lab lab, Contender contender) {
        try (Server backend = lab.startFleet(Fleet.SCRAPED);
                Server server = lab.start(contender, door.group())) {
            String file = lab.file("metrics").toString();
            String url = "http://127.0.0.1:" + server.port(door) + "/metrics";
            List<String> curl = List.of("curl", "-qfsS", "--noproxy", "*", "-o", file, "-w", "%{time_total}", url);
            DoubleSummaryStatistics millis = new DoubleSummaryStatistics();
            do {
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(INTERVAL_SECONDS));
                millis.accept(1000 * Double.parseDouble(Commands.output(30, curl)));
            } while (millis.getCount() * INTERVAL_SECONDS < lab.settings().pauseSeconds());
            String metrics = Proc.read(file);
            long up = metrics.lines()
                    .filter(line -> line.startsWith("millrace_endpoint_health{") && line.endsWith("} 1"))
                    .count();
            return new Measured(
                    Map.of(
                            Figure.RESIDENT_MIB,
                            Proc.residentBytes(server.pid()) / 1048576.0,
                            Figure.FASTEST_MILLIS,
                            millis.getMin(),
                            Figure.SLOWEST_MILLIS,
                            millis.getMax(),
                            Figure.BODY_BYTES,
                            (double) metrics.length()),
                    up == Fleet.SCRAPED.size() ? Map.of() : Map.of("endpoint not up", Fleet.SCRAPED.size() - up));
        }
    }
}
