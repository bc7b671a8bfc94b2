package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SystemMemoryTest {
    @TempDir
    Path root;

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), text + "\n");
    }

    @Test
    void takesTheLowestLimitOfTheEnclosingGroups() throws IOException {
        SystemMemory memory = new SystemMemory(root);
        assertThat(memory.limitBytes()).isEqualTo(Long.MAX_VALUE);

        write("proc/self/cgroup", "0::/system.slice/lb.service");
        write("sys/fs/cgroup/system.slice/lb.service/memory.max", "max");
        write("sys/fs/cgroup/user.slice/memory.max", "1");
        assertThat(memory.limitBytes()).isEqualTo(Long.MAX_VALUE);

        write("sys/fs/cgroup/system.slice/memory.max", "900");
        assertThat(memory.limitBytes()).isEqualTo(900);
        write("sys/fs/cgroup/system.slice/lb.service/memory.max", "500");
        assertThat(memory.limitBytes()).isEqualTo(500);
    }

    @Test
    void readsVersion1AsAContainerSeesIt() throws IOException {
        write("proc/self/cgroup", "4:memory:/docker/1f\n0::/");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", "500");
        write("sys/fs/cgroup/memory/memory.usage_in_bytes", "400");
        write("sys/fs/cgroup/memory/memory.stat", "cache 1\ntotal_cache 50");

        assertThat(new SystemMemory(root).limitBytes()).isEqualTo(500);
        assertThat(new SystemMemory(root).freeBytes()).isEqualTo(150);
    }
}
