package io.millrace.bench.compare.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CpuQuotaTest {
    private static final String NAME =
            "millrace-compare-" + ProcessHandle.current().pid();

    @Test
    void findsTheHierarchyThatHasTheCpuController() {
        String mounts = """
                1 0 0:1 / /cg/unified rw - cgroup2 cgroup2 rw
                2 0 0:2 / /cg/cpuset rw - cgroup cgroup rw,cpuset
                3 0 0:3 /box /cg/cpu rw shared:1 - cgroup cgroup rw,cpu,cpuacct
                """;

        assertThat(CpuQuota.directory("2:cpuset:/\n1:cpu,cpuacct:/box/a\n0::/b", mounts))
                .hasToString("/cg/cpu/a");
        assertThat(CpuQuota.directory("2:cpuset:/\n0::/b", mounts)).hasToString("/cg/unified/b");
        assertThatThrownBy(() -> CpuQuota.directory("0::/", "")).hasMessage("no CPU cgroup is mounted");
    }

    @Test
    void version2GetsAThreadedChild(@TempDir Path parent) throws IOException {
        Files.createFile(parent.resolve("cgroup.controllers"));

        var unused = new CpuQuota(parent, 25);

        assertThat(parent.resolve("cgroup.subtree_control")).hasContent("+cpu");
        assertThat(parent.resolve(NAME + "/cgroup.type")).hasContent("threaded");
        assertThat(parent.resolve(NAME + "/cpu.max")).hasContent("2500 10000");
    }

    @Test
    @Tag("benchmarks")
    void aProcessReturnsToItsCgroupAndOursIsRemoved() throws IOException {
        String before = Proc.read("/proc/self/cgroup");
        Path parent = CpuQuota.directory(before, Proc.read("/proc/self/mountinfo"));
        assumeTrue(Files.isWritable(parent), "needs a writable CPU cgroup");
        Process child = new ProcessBuilder("cat").start();
        Supplier<String> cgroups = () -> Proc.read("/proc/" + child.pid() + "/cgroup");
        try (CpuQuota quota = CpuQuota.create(25)) {
            assertThat(quota.limit(child.pid(), cgroups)).contains(NAME);
            assertThat(cgroups.get()).isEqualTo(before);
        } finally {
            child.destroy();
        }
        assertThat(parent.resolve(NAME)).doesNotExist();
    }
}
