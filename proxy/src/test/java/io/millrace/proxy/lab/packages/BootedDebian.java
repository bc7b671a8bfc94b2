package io.millrace.proxy.lab.packages;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A Debian root with systemd as process 1, in namespaces of its own and with no route out.
 *
 * <p>Why it cannot affect the machine: it starts only the journal, sees no devices, cannot write to /proc/sys or /sys,
 * and manages only a control group made for it. Ownership: closing kills all its processes and removes that group.
 */
final class BootedDebian implements AutoCloseable {
    private static final String PREPARE = """
            rm -rf /lib/systemd/system/*.wants /etc/systemd/system/*.wants
            printf '[Unit]\\nWants=systemd-journald.service\\n' >/etc/systemd/system/default.target
            systemctl mask systemd-journald-audit.socket systemd-remount-fs.service
            mkdir /host
            """;

    private static final String BOOT = """
            mount --bind "$1" "$1"
            cd "$1"
            mount -t proc proc proc
            mount --bind -o ro proc/sys proc/sys
            mount -t sysfs -o ro sysfs sys
            mount -t cgroup2 cgroup2 sys/fs/cgroup
            mount -t tmpfs -o mode=755 tmpfs run
            mount -t tmpfs -o mode=755 tmpfs dev
            for device in null zero full random urandom tty; do cp -a "/dev/$device" dev; done
            mkdir dev/pts
            mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
            ln -s pts/ptmx dev/ptmx
            pivot_root . host
            umount -l /host
            exec env -i --default-signal container=test /usr/bin/setpriv \\
                --bounding-set=-sys_module,-sys_time,-sys_boot,-sys_rawio,-syslog,-audit_control,-audit_read /lib/systemd/systemd
            """;

    private final Path group;
    private final ChildProcess namespaces;
    private final Shell shell;

    /** Boots {@code root}, in which systemd is installed. Skips the test if the machine has no cgroup2 file system. */
    BootedDebian(DebianRoot root) throws IOException, InterruptedException {
        String own = Shell.HOST.run("""
                mount=$(findmnt -n -f -t cgroup2 -O rw -o TARGET) || exit 0
                echo "$mount$(sed -n 's/^0:://p' /proc/self/cgroup)"
                """);
        assumeTrue(!own.isEmpty(), "systemd needs a writable cgroup2 file system");
        root.shell().run(PREPARE);
        group = Files.createTempDirectory(Path.of(own), "millrace-test");
        namespaces = Shell.HOST
                .through("sh", "-ec", "chmod 755 \"$0\"; echo $$ >\"$0/cgroup.procs\"; exec \"$@\"", group.toString())
                .through("setpriv", "--pdeathsig", "KILL")
                .through("unshare", "--mount", "--net", "--ipc", "--uts", "--cgroup", "--pid", "--kill-child")
                .start(BOOT, root.directory());
        try {
            Poll.until(
                    () -> "systemd: " + namespaces.lines(),
                    () -> init().filter(
                                    pid -> Files.exists(Path.of("/proc/" + pid + "/root/run/systemd/journal/stdout")))
                            .isPresent());
        } catch (AssertionError notStarted) {
            close();
            throw notStarted;
        }
        shell = Shell.HOST
                .through("nsenter", "--all", "--target", init().orElseThrow().toString())
                .through("env", "-i", "--default-signal", DebianRoot.PATH);
    }

    private Optional<Long> init() {
        return ProcessHandle.of(namespaces.pid())
                .flatMap(unshare -> unshare.children().findFirst())
                .map(ProcessHandle::pid);
    }

    /** A root shell inside. */
    Shell shell() {
        return shell;
    }

    @Override
    public void close() throws IOException {
        // Process 1 ignores SIGTERM.
        init().flatMap(ProcessHandle::of).ifPresent(ProcessHandle::destroyForcibly);
        namespaces.close();
        try (Stream<Path> files = Files.walk(group)) {
            for (Path each : files.filter(Files::isDirectory)
                    .sorted(Comparator.reverseOrder())
                    .toList()) {
                Poll.until(() -> "the removal of " + each, each.toFile()::delete);
            }
        }
    }
}
