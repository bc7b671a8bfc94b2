package io.millrace.proxy.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/** Debian's php-fpm with two workers and {@code ping.path = /ping}. */
public final class PhpFpm implements AutoCloseable {

    private static final String READY = "ready to handle connections";

    private final ChildProcess process;

    /** @param listen an address with a port, or the path of a socket */
    public PhpFpm(Path directory, String listen, String settings) throws IOException {
        Path file = Files.writeString(Files.createTempFile(directory, "fpm", ".conf"), """
                [global]
                error_log = /dev/null
                process_control_timeout = 10s
                [www]
                listen = %s
                pm = static
                pm.max_children = 2
                ping.path = /ping
                pm.status_path = /status
                %s
                """.formatted(listen, settings));
        process = new ChildProcess(Map.of(), program(), "-F", "-O", "-R", "-y", file.toString());
        process.awaitCount(READY, 1);
    }

    private static String program() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("/usr/sbin"))) {
            return files.map(Path::toString)
                    .filter(name -> name.matches(".*/php-fpm[0-9.]*"))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("php-fpm is not installed"));
        }
    }

    /** Begins a graceful reload. */
    void reload() throws IOException, InterruptedException {
        process.signal("USR2");
        process.awaitCount("Reloading in progress", 1);
    }

    @Override
    public void close() {
        process.close();
    }
}
