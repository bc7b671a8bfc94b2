package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.BrowserRequest;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The load generator {@code h2load}: a closed loop of HTTP/1.1 or HTTP/2 with a thread on each core. */
@NullMarked
public record H2load(List<Integer> cores) {
    private static final Pattern REQUESTS = Pattern.compile("(\\d+) succeeded, (\\d+) failed");
    private static final Pattern BODY_BYTES = Pattern.compile("\\((\\d+)\\) data");
    private static final int MAX_REPEATS = 2;

    /** h2load never stops a client whose handshake ends after the run, and then prints no result. */
    static final class LateHandshake extends CannotCompare {
        private static final long serialVersionUID = 1;

        /** The key in a result's errors that counts the attempts before it. */
        static final String ERROR = "late handshake, run repeated";

        LateHandshake(String failure) {
            super("h2load did not end after its run, probably because a handshake was still under way"
                    + " (use an idle machine or longer runs): " + failure);
        }
    }

    /**
     * Repeats a step after a {@link LateHandshake}.
     *
     * @param step takes the number of earlier attempts, and must include its readings of CPU time
     */
    static void repeatAfterLateHandshake(Runnable beforeRepeat, IntConsumer step) {
        for (int earlier = 0; earlier < MAX_REPEATS; earlier++) {
            try {
                step.accept(earlier);
                return;
            } catch (LateHandshake _) {
                beforeRepeat.run();
            }
        }
        step.accept(MAX_REPEATS);
    }

    H2load(int core) {
        this(List.of(core));
    }

    Load run(Traffic traffic, BrowserRequest request, int port, int seconds) {
        return parse(output(traffic, request, port, seconds), seconds);
    }

    /** The requests a second of the production workload with HTTP/1.1 over TLS. */
    public long httpsPeak(int port, int seconds) {
        return run(ProductionStudy.HTTP1_TLS, BrowserRequest.repeated(), port, seconds)
                        .completed()
                / seconds;
    }

    /** Runs h2load and returns its summary. */
    String output(Traffic traffic, BrowserRequest request, int port, int seconds) {
        List<String> command = new ArrayList<>(List.of(
                "h2load",
                "--threads=" + cores.size(),
                "--clients=" + traffic.connections(),
                "--max-concurrent-streams=" + traffic.streams(),
                "--duration=" + seconds,
                // h2load stops only the clients that have finished their handshake. This ends one that never does.
                "--connection-inactivity-timeout=10",
                "--tls13-ciphers=TLS_AES_128_GCM_SHA256"));
        if (traffic.kind().equals("http1")) {
            command.add("--h1");
        }
        command.addAll(request.headerOptions());
        command.add((traffic.tls() ? "https" : "http") + "://127.0.0.1:" + port + request.path());
        try {
            return Commands.output(seconds + 30L, Commands.pinned(cores, command));
        } catch (CannotCompare e) {
            String failure = String.valueOf(e.getMessage());
            throw traffic.tls() && failure.contains("Stopped all clients") ? new LateHandshake(failure) : e;
        }
    }

    /** The bytes of all response bodies in a summary, including those that were unfinished at the end. */
    static long bodyBytes(String output) {
        Matcher bytes = BODY_BYTES.matcher(output);
        if (!bytes.find()) {
            throw new CannotCompare("h2load printed no byte counts:\n" + output);
        }
        return Long.parseLong(bytes.group(1));
    }

    /** Reads the summary of h2load, whose failed requests include those with a status of 400 or more. */
    static Load parse(String output, int seconds) {
        Matcher requests = REQUESTS.matcher(output);
        if (!requests.find()) {
            throw new CannotCompare("h2load printed no request counts:\n" + output);
        }
        long succeeded = Long.parseLong(requests.group(1));
        long failed = Long.parseLong(requests.group(2));
        Map<String, Long> errors = new LinkedHashMap<>();
        if (failed > 0) {
            errors.put("failed", failed);
        }
        return new Load(succeeded, succeeded, seconds, errors, Map.of());
    }
}
