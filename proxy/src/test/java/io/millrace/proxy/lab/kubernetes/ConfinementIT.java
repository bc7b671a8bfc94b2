package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Shell;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The scripts refuse to start a node where they cannot confine it. A broken check starts nothing in these tests. */
@Tag("kubelet")
class ConfinementIT {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            unshare --map-user=1000                                                        | expected: root
            mount -t tmpfs none /sys/fs/cgroup; touch /sys/fs/cgroup/cgroup.controllers;   | it uses cgroup v2
            mount -t tmpfs none /sys/fs/cgroup;                                            | cannot create a cpu cgroup
            setpriv --inh-caps -sys_admin --bounding-set -sys_admin                        | cannot create namespaces
            """)
    void anUnsuitableHostIsRefusedWithTheReason(String host, String reason) throws Exception {
        Shell.Result result = Shell.HOST
                .through("unshare", "--mount", "--net")
                .attempt(host + " ../.ci/node/confine \"$1\" true", directory);

        assertThat(result.exit()).isOne();
        assertThat(result.output()).contains("this host cannot confine a kubelet", reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            umount /proc/sys/kernel/panic  | /proc/sys/kernel/panic is the host
            umount /proc/sys/user          | /proc/sys/user is writable
            umount /sys/fs/cgroup/pids     | the pids cgroups are the host
            ip link add out up type bridge | more than loopback
            """)
    void theClusterRefusesAnIncompleteConfinement(String gap, String reason) throws Exception {
        Shell.Result result =
                Shell.HOST.attempt("../.ci/node/confine \"$1\" sh -ec \"$2; ../.ci/node/cluster\"", directory, gap);

        assertThat(result.exit()).isOne();
        assertThat(result.output()).contains("not inside .ci/node/confine", reason);
    }

    @Test
    void theCommandsStatusIsReturnedAndNoCgroupRemains() throws Exception {
        assertThat(Shell.HOST.run("""
                ../.ci/node/confine "$1" sh -c 'mkdir /sys/fs/cgroup/cpu/pod; sleep 600 & exit 7' &
                wait $! || echo "status $?"
                find /sys/fs/cgroup -ignore_readdir_race -name "millrace-node-$!"
                """, directory)).isEqualTo("status 7");
    }
}
