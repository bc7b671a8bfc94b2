package io.millrace.bench.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The exit code and the output of {@code millrace upgrade}. */
record UpgradeResult(int exitCode, String output) {
    private static final Pattern STARTED = Pattern.compile("started process (\\d+)");

    static UpgradeResult of(ProcessBuilder command) throws IOException, InterruptedException {
        Process process = command.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new UpgradeResult(process.waitFor(), output);
    }

    /** The process that the node started, if it is running. The test must end it. */
    Optional<ProcessHandle> successor() {
        Matcher started = STARTED.matcher(output);
        return started.find() ? ProcessHandle.of(Long.parseLong(started.group(1))) : Optional.empty();
    }
}
