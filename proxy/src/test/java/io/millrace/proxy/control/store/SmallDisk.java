package io.millrace.proxy.control.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;

/** A file system of 1 MiB in the private mount namespace of a shell, which ends with its input. */
final class SmallDisk implements AutoCloseable {

    private final Path mountPoint;
    private final Process shell;

    SmallDisk(Path mountPoint) throws IOException {
        this.mountPoint = mountPoint;
        ProcessBuilder builder = new ProcessBuilder("unshare", "-rm", "sh").redirectErrorStream(true);
        builder.environment().put("DISK", mountPoint.toString());
        this.shell = builder.start();
        run("mount -t tmpfs -o size=1m none \"$DISK\" && cd \"$DISK\"");
    }

    /** Its root, as other processes reach it. */
    Path path() {
        return Path.of("/proc/" + shell.pid() + "/root" + mountPoint);
    }

    /** Runs a command in its root. */
    void run(String command) throws IOException {
        shell.outputWriter().append(command).append("; echo $?\n").flush();
        assertThat(shell.inputReader().readLine()).as(command).isEqualTo("0");
    }

    @Override
    public void close() {
        shell.destroy();
        shell.onExit().join();
    }
}
