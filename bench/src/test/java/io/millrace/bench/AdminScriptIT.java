package io.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bench/admin.sh} with a broken backend. It must fail and print no figures. */
@Tag("benchmarks")
class AdminScriptIT {

    @TempDir
    Path directory;

    @Test
    void failsWhenItsBackendDoesNotStart() throws Exception {
        assertThat(failureAfter("s/^worker_processes/no_such_directive/"))
                .contains("admin.sh: the backend did not start", "no_such_directive");
    }

    @Test
    void failsWhenNoRequestSucceeds() throws Exception {
        assertThat(failureAfter("s/return 200/return 503/"))
                .contains("admin.sh: warm-up: no request succeeded", "badStatus");
    }

    /** Returns the script's error output when sed has applied {@code edit} to the configuration of its nginx. */
    private String failureAfter(String edit) throws IOException, InterruptedException {
        Path nginx = Files.writeString(directory.resolve("nginx"), """
                #!/usr/bin/env bash
                sed -i "$EDIT" "${@: -1}"
                PATH=${PATH#*:} exec nginx "$@"
                """);
        Files.setPosixFilePermissions(nginx, PosixFilePermissions.fromString("rwx------"));
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        ProcessBuilder builder = new ProcessBuilder("./admin.sh", "1", "1", "100")
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        Map<String, String> environment = builder.environment();
        environment.put("EDIT", edit);
        environment.put("PATH", directory + ":" + environment.get("PATH"));
        environment.put("MILLRACE_PORT", "19500");
        environment.put("MILLRACE_ARCHIVE", "off");
        environment.put("MILLRACE_JAVA", System.getProperty("java.home"));
        environment.put("MILLRACE_BENCH_CLASSPATH", System.getProperty("java.class.path"));

        Process script = builder.start();
        try {
            assertThat(script.waitFor(3, TimeUnit.MINUTES)).isTrue();
        } finally {
            script.descendants().forEach(ProcessHandle::destroy);
            script.destroy();
        }

        assertThat(script.exitValue()).as(Files.readString(err)).isOne();
        assertThat(out).content().doesNotContain("p99");
        return Files.readString(err);
    }
}
