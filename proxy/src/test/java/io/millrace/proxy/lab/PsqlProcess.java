package io.millrace.proxy.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;

/** One session of the {@code psql} program, which ends at the first error and never reconnects. */
final class PsqlProcess implements AutoCloseable {
    private final Process process;
    private final BufferedWriter input;
    private final BufferedReader output;

    PsqlProcess(int port) throws IOException {
        String server = "host=127.0.0.1 user=postgres port=" + port;
        process = new ProcessBuilder(Postgresql.find("psql").toString(), "-XqAt", "-v", "ON_ERROR_STOP=1", server)
                .redirectErrorStream(true)
                .start();
        input = process.outputWriter(UTF_8);
        output = process.inputReader(UTF_8);
    }

    /** The one line that {@code sql} prints, or the first line of an error. */
    String query(String sql) throws IOException {
        input.write(sql + ";\n");
        input.flush();
        return output.readLine();
    }

    @Override
    public void close() {
        process.destroy();
    }
}
