package io.millrace.proxy.control.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;

/** A small file system in the private mount namespace of a shell, which ends with its input. */
public final class SmallDisk implements AutoCloseable {

    private final Path mountPoint;
    private final Process shell;

    public SmallDisk(Path mountPoint, int mebibytes) throws IOException {
        this.mountPoint = mountPoint;
        ProcessBuilder builder = new ProcessBuilder("unshare", "-rm", "sh").redirectErrorStream(true);
        builder.environment().put("DISK", mountPoint.toString());
        this.shell = builder.start();
        run("mount -t tmpfs -o size=" + mebibytes + "m none \"$DISK\" && cd \"$DISK\"");
    }

    /** Its root, as other processes reach it. */
    public Path path() {
        return Path.of("/proc/" + shell.pid() + "/root" + mountPoint);
    }

    /** Runs a command in its root. */
    public void run(String command) throws IOException {
        shell.outputWriter().append(command).append("; echo $?\n").flush();
        assertThat(shell.inputReader().readLine()).as(command).isEqualTo("0");
    }

    @Override
    public void close() {
        shell.destroy();
        shell.onExit().join();
    }
}
