package io.millrace.proxy.lab.packages;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Locale;

/**
 * A stand-in for systemd that runs the Exec lines of the installed unit.
 *
 * <p>Limits: it applies the user, capabilities, umask, working directory and the read-only file system, but no system
 * call filter.
 */
final class SystemdUnit {
    static final String PATH = "/lib/systemd/system/millrace.service";

    private final DebianRoot root;
    private final List<String> lines;

    SystemdUnit(DebianRoot root) throws IOException {
        this.root = root;
        this.lines = Files.readAllLines(root.file(PATH));
    }

    /** Runs ExecStart; {@code notifySocket} is a path inside the root. */
    ChildProcess start(Shell outer, String notifySocket) throws IOException {
        return shell(outer)
                .through("env", "NOTIFY_SOCKET=" + notifySocket)
                .through(values("Environment").toArray(String[]::new))
                .start("umask " + value("UMask") + "; exec " + value("ExecStart"));
    }

    /** Runs the ExecReload lines until one fails. */
    Shell.Result reload(ChildProcess service) throws IOException, InterruptedException {
        return shell(Shell.HOST)
                .through("env", "MAINPID=" + service.pid())
                .attempt(String.join("\n", values("ExecReload")));
    }

    private Shell shell(Shell outer) {
        String state = "/var/lib/" + value("StateDirectory");
        String runtime = "/run/" + value("RuntimeDirectory");
        return root.readOnlyShell(outer, "/tmp", state, runtime, "/var/log/" + value("LogsDirectory"))
                .through(
                        "setpriv",
                        "--reuid=" + value("User"),
                        "--regid=" + value("Group"),
                        "--init-groups",
                        "--no-new-privs",
                        "--bounding-set=-all," + capability("CapabilityBoundingSet"),
                        "--inh-caps=" + capability("AmbientCapabilities"),
                        "--ambient-caps=" + capability("AmbientCapabilities"))
                .through("env", "--chdir=" + value("WorkingDirectory"), "HOME=" + state);
    }

    private String capability(String key) {
        return value(key).replace("CAP_", "+").toLowerCase(Locale.ROOT);
    }

    private String value(String key) {
        return values(key).get(0);
    }

    private List<String> values(String key) {
        return lines.stream()
                .filter(line -> line.startsWith(key + "="))
                .map(line -> line.substring(key.length() + 1))
                .toList();
    }
}
