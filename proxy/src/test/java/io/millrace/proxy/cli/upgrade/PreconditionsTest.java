package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.net.loop.Transport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PreconditionsTest {

    private static final long MIB = 1 << 20;

    @TempDir
    private Path root;

    private void write(String file, Object content) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), content + "\n");
    }

    @Test
    void refusesWhenTheMachineLacksTheMemory() throws IOException {
        write("proc/meminfo", "MemTotal:  999999 kB\nMemAvailable:     102400 kB");

        assertThatCode(() -> Preconditions.requireMemory(root, 100 * MIB)).doesNotThrowAnyException();
        assertThatThrownBy(() -> Preconditions.requireMemory(root, 101 * MIB))
                .hasMessageStartingWith("too little memory for two processes: 100 MiB is available");
    }

    @Test
    void countsTheLimitOfAnyEnclosingControlGroupWithoutItsPageCache() throws IOException {
        write("proc/self/cgroup", "0::/system.slice/millrace.service");
        write("sys/fs/cgroup/system.slice/millrace.service/memory.max", "max");
        write("sys/fs/cgroup/system.slice/memory.max", 300 * MIB);
        write("sys/fs/cgroup/system.slice/memory.current", 290 * MIB);
        write("sys/fs/cgroup/system.slice/memory.stat", "anon 1\nfile_dirty 5\nfile " + 40 * MIB);

        assertThatThrownBy(() -> Preconditions.requireMemory(root, 120 * MIB))
                .hasMessageContaining("50 MiB is available, and the successor needs about 120 MiB");
    }

    @Test
    void refusesAUnitThatCannotLearnOfTheSuccessor() {
        String pid = String.valueOf(ProcessHandle.current().pid());

        assertThatThrownBy(() -> Preconditions.requireReplaceable(Map.of("SYSTEMD_EXEC_PID", pid)))
                .hasMessageContaining("set Type=notify");
        assertThatCode(() -> Preconditions.requireReplaceable(Map.of("SYSTEMD_EXEC_PID", pid, "NOTIFY_SOCKET", "@n")))
                .doesNotThrowAnyException();
    }

    @Test
    void refusesOtherTransports() {
        assertThatThrownBy(() -> Preconditions.requireEpoll(Transport.NIO))
                .hasMessageEndingWith("restart the node instead");
    }
}
