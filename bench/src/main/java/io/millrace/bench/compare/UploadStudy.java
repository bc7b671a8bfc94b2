package io.millrace.bench.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import org.jspecify.annotations.NullMarked;

/** Requests per CPU second for buffered uploads of 1 MB. The backend reads each body before it responds. */
@NullMarked
record UploadStudy(String name, String title, Door door) implements RequestsPerCpuSecond {
    @Override
    public Load load(Lab lab, Server server, int seconds) {
        return new Wrk(lab.loadCore())
                .run(
                        server.port(door),
                        "/upload",
                        false,
                        lab.settings().connections(),
                        seconds,
                        "-s",
                        postScript(lab, 1_000_000));
    }

    /** Writes a script with which wrk posts so many bytes, and returns its path. */
    static String postScript(Lab lab, int bytes) {
        try {
            return Files.writeString(
                            lab.file("post.lua"), "wrk.method = 'POST'; wrk.body = string.rep('x', " + bytes + ")")
                    .toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
