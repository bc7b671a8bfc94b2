package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CannotCompare;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Idle connections over TLS, which have had one request answered: a process of the load generator keeps them.
 *
 * <p>Limits: it ends by itself after {@value #LONGEST_SECONDS} s. Ownership: closing this ends it.
 */
final class HeldByGenerator implements Held {
    private static final int LONGEST_SECONDS = 180;
    private static final long ENDING_SECONDS = 20;
    private static final Pattern HELD = Pattern.compile("\"held\":(\\d+)");

    private final Process process;
    private final int count;

    /** Opens them. Errors: {@link CannotCompare} when not all of them are held. */
    HeldByGenerator(Lab lab, Server server, int wanted) {
        Traffic traffic = new Traffic("http1", true, wanted, 1);
        try {
            process = new ProcessBuilder(
                            new Generator(lab.loadCore()).holding(traffic, server.port(Door.TLS), LONGEST_SECONDS))
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        count = held();
        if (count < wanted) {
            close();
            throw new CannotCompare(server.name() + " holds " + count + " connections (expected: " + wanted + ")");
        }
    }

    /** The number in the line that it prints when all have had their request; 0 when it prints none. */
    private int held() {
        BufferedReader lines = process.inputReader(StandardCharsets.UTF_8);
        return lines.lines()
                .map(HELD::matcher)
                .filter(Matcher::find)
                .map(matcher -> Integer.parseInt(matcher.group(1)))
                .findFirst()
                .orElse(0);
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public void close() {
        try {
            process.getOutputStream().close();
            if (!process.waitFor(ENDING_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (IOException e) {
            process.destroyForcibly();
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
