package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the output of {@code millrace upgrade}. */
public final class UpgradeOutput {
    private static final Pattern SUCCESS =
            Pattern.compile("(?m)^upgraded: process (\\d+) took over from process (\\d+)$");

    private UpgradeOutput() {}

    /** Asserts that {@code output} reports an upgrade of process {@code old}, and returns the successor's ID. */
    public static long successorOf(long old, String output) {
        Matcher line = SUCCESS.matcher(output);
        assertThat(line.find()).as(output).isTrue();
        assertThat(Long.parseLong(line.group(2))).as(output).isEqualTo(old);
        return Long.parseLong(line.group(1));
    }
}
