package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WorkerLoadTest {

    @TempDir
    private Path process;

    @Test
    void onlyRecentWorkOfTheWorkersMakesANodeBusy() throws IOException {
        thread("1", "worker-2-1", 90_000);
        thread("2", "C2 CompilerThre", 0);
        thread("3", "worker-2-2", 0);
        WorkerLoad load = new WorkerLoad(process, 0);

        thread("1", "worker-2-1", 90_030);
        thread("2", "C2 CompilerThre", 1000);
        assertThat(load.isBusy(1000)).isFalse();

        thread("3", "worker-2-2", 30);
        assertThat(load.isBusy(1000)).isTrue();
    }

    @Test
    void anEndedProcessIsNotBusy() {
        assertThat(new WorkerLoad(process, 0).isBusy(1000)).isFalse();
    }

    private void thread(String id, String name, long cpuNanos) throws IOException {
        Path directory = Files.createDirectories(process.resolve("task").resolve(id));
        Files.writeString(directory.resolve("comm"), name + "\n");
        Files.writeString(directory.resolve("schedstat"), cpuNanos + " 7 2\n");
    }
}
