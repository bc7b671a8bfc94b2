package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs the {@code nft} program. A script is one transaction, so a failure leaves the old rules. */
@NullMarked
final class Nft {
    private static final long TIMEOUT_SECONDS = 20;
    private static final int MAX_OUTPUT_BYTES = 16 << 20;
    private static final String MIN_VERSION = "1.0.6";
    private static final Pattern VERSION = Pattern.compile("nftables v(\\d{1,4}(\\.\\d{1,4})+)");

    /** Only the host's CAP_NET_ADMIN lets nft enlarge its socket's buffer. */
    private static final String TOO_LONG =
            " (expected: a shorter access list; in a user namespace, the rules must fit net.core.wmem_default)";

    private Nft() {}

    /** Searches the PATH, and the system directories that the PATH of an ordinary user lacks. */
    static Optional<Path> program() {
        return Stream.of((System.getenv().getOrDefault("PATH", "") + ":/usr/sbin:/sbin").split(":", -1))
                .map(directory -> Path.of(directory, "nft"))
                .filter(file -> file.isAbsolute() && Files.isExecutable(file))
                .findFirst();
    }

    static void apply(String script) throws IOException {
        run(script, "-f", "-");
    }

    /** Has the kernel validate a script without applying it. */
    static void check(String script) throws IOException {
        try {
            run(script, "-c", "-f", "-");
        } catch (IOException refused) {
            // Only a refusal counts, because an older version can load some rules, or have backported fixes.
            String outdated = outdated(run("", "--version"));
            throw outdated == null ? refused : new IOException(outdated + " (" + refused.getMessage() + ")", refused);
        }
    }

    /** The remedy if this output of {@code nft --version} names too old a version; otherwise null. */
    static @Nullable String outdated(String output) {
        Matcher version = VERSION.matcher(output);
        return version.find() && Arrays.compare(numbers(version.group(1)), numbers(MIN_VERSION)) < 0
                ? "kernel forwarding needs nft " + MIN_VERSION + " or later, but this host has " + version.group(1)
                        + "; upgrade the nftables package, or use forwarding: relay"
                : null;
    }

    private static int[] numbers(String version) {
        return Stream.of(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
    }

    static String run(String input, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.add(
                0,
                program()
                        .orElseThrow(() -> new IOException("nft is not installed; install the nftables package"))
                        .toString());
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        CompletableFuture<Process> exit = process.onExit()
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .whenComplete((ended, late) -> {
                    if (late != null) {
                        process.toHandle().destroyForcibly();
                    }
                });
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.US_ASCII));
        } catch (IOException exitedEarly) {
            // Its output has the reason.
        }
        try (InputStream out = process.getInputStream()) {
            String output = new String(out.readNBytes(MAX_OUTPUT_BYTES), StandardCharsets.UTF_8);
            if (exit.get().exitValue() != 0) {
                String reason = output.lines().limit(2).map(String::strip).collect(Collectors.joining(": "));
                throw new IOException(
                        "nft failed: %.400s%s".formatted(reason, reason.contains("Message too long") ? TOO_LONG : ""));
            }
            return output;
        } catch (ExecutionException e) {
            throw new IOException("nft did not finish within " + TIMEOUT_SECONDS + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while nft was running", e);
        }
    }
}
