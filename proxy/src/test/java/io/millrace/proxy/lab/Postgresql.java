package io.millrace.proxy.lab;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** One PostgreSQL server from Debian's package, on a free loopback port. Under root it runs as {@code nobody}. */
final class Postgresql implements AutoCloseable {
    private static final Path VERSIONS = Path.of("/usr/lib/postgresql");
    private static final boolean ROOT = System.getProperty("user.name").equals("root");

    private final Path home;
    private final Path data;
    private final int port;

    private Postgresql(Path parent, String name) throws IOException {
        home = Files.createDirectory(parent.resolve(name));
        if (ROOT) {
            Files.setPosixFilePermissions(parent, PosixFilePermissions.fromString("rwx--x--x"));
            Files.setOwner(
                    home, home.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
        }
        data = home.resolve("data");
        port = FreePorts.next();
    }

    static Postgresql primary(Path parent) throws IOException {
        Postgresql server = new Postgresql(parent, "first");
        server.run("initdb", "-D", server.data.toString(), "-U", "postgres", "-A", "trust", "--no-sync", "--no-locale");
        server.start();
        return server;
    }

    static Postgresql replicaOf(Postgresql primary, Path parent) throws IOException {
        Postgresql server = new Postgresql(parent, "second");
        server.run(
                "pg_basebackup",
                "-D",
                server.data.toString(),
                "-d",
                primary.connectionString(),
                "-c",
                "fast",
                "--no-sync");
        server.startAsReplicaOf(primary);
        return server;
    }

    private String connectionString() {
        return "host=127.0.0.1 user=postgres port=" + port;
    }

    void startAsReplicaOf(Postgresql primary) throws IOException {
        Files.writeString(
                data.resolve("postgresql.auto.conf"),
                "primary_conninfo = '" + primary.connectionString() + "'\n",
                APPEND);
        Files.setOwner(Files.createFile(data.resolve("standby.signal")), Files.getOwner(data));
        start();
    }

    void start() throws IOException {
        String options = "-p " + port + " -h 127.0.0.1 -k '' -c fsync=off -c shared_buffers=16MB -c log_connections=on";
        run("pg_ctl", "-D", data.toString(), "-l", home.resolve("log").toString(), "-o", options, "-w", "start");
    }

    void promote() throws IOException {
        run("pg_ctl", "-D", data.toString(), "-w", "promote");
    }

    /** A clean shutdown, which first sends all WAL to the replica. */
    void stop() throws IOException {
        run("pg_ctl", "-D", data.toString(), "-m", "fast", "-w", "stop");
    }

    /** Stops without a checkpoint. */
    void crash() throws IOException {
        run("pg_ctl", "-D", data.toString(), "-m", "immediate", "-w", "stop");
    }

    int port() {
        return port;
    }

    /** The result of a query on a direct connection; empty if the server does not answer. */
    String query(String sql) {
        try (PostgresqlSession session = new PostgresqlSession(port, "direct")) {
            return session.query(sql);
        } catch (IOException unavailable) {
            return "";
        }
    }

    /** How many sessions of {@code application} the server has logged. */
    long sessionsOf(String application) throws IOException {
        try (Stream<String> lines = Files.lines(home.resolve("log"))) {
            return lines.filter(line -> line.endsWith("application_name=" + application))
                    .count();
        }
    }

    /** Runs one of PostgreSQL's programs and returns its output. */
    List<String> run(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("env", "-C", home.toString()));
        if (ROOT) {
            command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"));
        }
        command.add(find(program).toString());
        command.addAll(List.of(arguments));
        Map<String, String> environment = Map.of("LC_ALL", "C", "HOME", home.toString());
        try (ChildProcess process = new ChildProcess(environment, command.toArray(String[]::new))) {
            int exit = process.awaitExit(60);
            assertThat(exit).as("%s said %s", command, process.lines()).isZero();
            return process.lines();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while " + program + " ran", e);
        }
    }

    static Path find(String program) throws IOException {
        assertThat(VERSIONS).as("the Debian package postgresql").isDirectory();
        try (Stream<Path> versions = Files.list(VERSIONS)) {
            Path newest = versions.filter(version -> Files.isExecutable(version.resolve("bin/postgres")))
                    .max(Comparator.naturalOrder())
                    .orElseThrow(() -> new AssertionError("the Debian package postgresql is not installed"));
            return newest.resolve("bin").resolve(program);
        }
    }

    @Override
    public void close() throws IOException {
        if (Files.exists(data.resolve("postmaster.pid"))) {
            crash();
        }
    }
}
