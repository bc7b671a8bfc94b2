package io.millrace.proxy.lab.overload;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A gunicorn on loopback that runs {@code sleeper.py}. */
final class Gunicorn implements AutoCloseable {
    private final Path directory;
    private final int port;
    private final ChildProcess process;

    private Gunicorn(Path parent, int port, int workers, String... options) throws IOException {
        this.port = port;
        directory = Files.createDirectory(parent.resolve("gunicorn-" + port));
        try (InputStream application = Gunicorn.class.getResourceAsStream("sleeper.py")) {
            Files.copy(application, directory.resolve("sleeper.py"));
        }
        List<String> command = new ArrayList<>(List.of(
                Programs.gunicorn(), "--chdir=" + directory, "--bind=" + address(), "--workers=" + workers, "sleeper"));
        command.addAll(List.of(options));
        process = new ChildProcess(Map.of(), command.toArray(String[]::new));
        process.awaitCount("worker ready", workers);
    }

    /** Synchronous workers. Requests and health checks wait in one queue, the listen backlog. */
    static Gunicorn withWorkers(Path parent, int port, int workers) throws IOException {
        return new Gunicorn(parent, port, workers);
    }

    /** So many threads that nothing waits. */
    static Gunicorn withSpareThreads(Path parent, int port) throws IOException {
        return new Gunicorn(parent, port, 1, "--threads=400", "--keep-alive=600");
    }

    int port() {
        return port;
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    void slowDown() throws IOException {
        Files.createFile(directory.resolve("slow"));
    }

    void restore() throws IOException {
        Files.delete(directory.resolve("slow"));
    }

    void returnErrors(boolean on) throws IOException {
        if (on) {
            Files.createFile(directory.resolve("broken"));
        } else {
            Files.delete(directory.resolve("broken"));
        }
    }

    /** Kills the master first, because it would replace its workers. */
    void kill() {
        if (process.alive()) {
            ProcessHandle master = ProcessHandle.of(process.pid()).orElseThrow();
            List<ProcessHandle> workers = master.descendants().toList();
            master.destroyForcibly();
            workers.forEach(ProcessHandle::destroyForcibly);
        }
    }

    @Override
    public void close() {
        kill();
        process.close();
    }
}
