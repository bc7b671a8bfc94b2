package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.ForwardingSite.CLIENTS;
import static io.millrace.bench.cluster.ForwardingSite.OLD;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** An open transaction of a real {@code psql}, which exits if it loses its connection. */
final class PsqlTransaction {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final LabSite site;
    private final NodeProcess psql;
    private final AtomicInteger rows = new AtomicInteger();
    private CompletableFuture<Void> inserts = CompletableFuture.completedFuture(null);
    private volatile boolean busy;

    PsqlTransaction(LabSite site, String name, String address) {
        this.site = site;
        List<String> command = new ArrayList<>(site.lan().on(CLIENTS));
        command.addAll(List.of("psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-U", "postgres", "-h", address));
        String log = "psql-" + name + "-" + address;
        psql = new NodeProcess(log, command, site.file(log + ".log"));
        assertThat(query("begin; create temporary table t (at timestamptz); show data_directory;"))
                .endsWith("data-" + OLD);
        insert();
    }

    /** Inserts rows without a break until the commit. */
    void keepBusy() {
        busy = true;
        inserts = CompletableFuture.runAsync(
                () -> {
                    while (busy) {
                        insert();
                    }
                },
                task -> new Thread(task, "psql").start());
    }

    /** Waits for a round trip that begins after this call. */
    void assertAlive() {
        if (busy) {
            int before = rows.get();
            site.await(psql.name() + " goes on", () -> inserts.isDone() || rows.get() > before + 1);
            inserts.getNow(null);
        } else {
            insert();
        }
    }

    /** Commits, checks the rows and disconnects. Returns the longest time between two rows. */
    Duration commit() {
        busy = false;
        inserts.join();
        insert();
        assertThat(query("commit; select count(*) from t;")).isEqualTo(rows.toString());
        String millis = query("select round(1000 * extract(epoch from max(gap)))"
                + " from (select at - lag(at) over (order by at) as gap from t) as gaps;");
        psql.leave();
        return Duration.ofMillis(Long.parseLong(millis));
    }

    private void insert() {
        assertThat(query("insert into t select clock_timestamp() from pg_sleep(0.02) returning 1;"))
                .isEqualTo("1");
        rows.incrementAndGet();
    }

    private String query(String sql) {
        try {
            psql.tell(sql);
            return psql.answer(PATIENCE);
        } catch (IllegalStateException e) {
            throw new AssertionError(psql.name() + " has lost its connection\n" + site.logs(), e);
        }
    }
}
