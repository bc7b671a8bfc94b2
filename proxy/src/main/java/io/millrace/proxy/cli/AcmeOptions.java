package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.CommandFailure;
import java.io.File;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags with which {@code millrace proxy --from https://NAME} gets its certificates. */
@NullMarked
final class AcmeOptions {
    @Option(
            names = "--email",
            paramLabel = "ADDRESS",
            description = "Contact address for the CA; required with --from https://.")
    private @Nullable String email;

    @Option(
            names = "--accept-terms",
            description = "Agree to the CA's terms of service; required with --from https://.")
    private boolean acceptTerms;

    @Option(
            names = "--acme-directory",
            paramLabel = "URL",
            description = "ACME directory of the CA (default: Let's Encrypt).")
    private @Nullable String directory;

    @Option(
            names = "--acme-ca-file",
            paramLabel = "FILE",
            description = "CA certificates of that URL (default: the system's).")
    private @Nullable String caFile;

    @Option(
            names = "--state-dir",
            paramLabel = "DIRECTORY",
            description = "Where to keep the certificates (default: ~/.local/state/millrace).")
    private @Nullable String stateDir;

    /** The sections {@code node} and {@code acme}, or nothing if no address is {@code https://}. */
    String yaml(boolean needed) throws CommandFailure {
        if (!needed) {
            if (acceptTerms || Stream.of(email, directory, caFile, stateDir).anyMatch(Objects::nonNull)) {
                throw CommandFailure.misused(
                        "--from: no address needs a certificate (expected: https://NAME, or no flags for the CA)");
            }
            return "";
        }
        if (email == null || !acceptTerms) {
            throw CommandFailure.misused("--from: https:// needs a certificate from a CA, by default Let's Encrypt"
                    + " (expected: --email ADDRESS, and --accept-terms once you have read the CA's terms of service)");
        }
        return "node:\n"
                + entry(
                        "--state-dir",
                        "state-dir",
                        absolute(Objects.requireNonNullElse(stateDir, DefaultStateDirectory.base(System.getenv()))))
                + "acme:\n"
                + entry("--email", "email", email)
                + "  accept-terms: true\n"
                + (directory == null ? "" : entry("--acme-directory", "directory", directory))
                + (caFile == null ? "" : entry("--acme-ca-file", "ca-file", absolute(caFile)));
    }

    /** The flag behind a key of {@link #yaml}; null for other keys. */
    static @Nullable String flagOf(String path) {
        return switch (path) {
            case "node.state-dir" -> "--state-dir";
            case "acme.email" -> "--email";
            case "acme.directory" -> "--acme-directory";
            case "acme.ca-file" -> "--acme-ca-file";
            default -> null;
        };
    }

    /** So that the printed file means the same wherever it is saved. */
    private static String absolute(String path) {
        return new File(path).getAbsolutePath();
    }

    private static String entry(String flag, String key, String value) throws CommandFailure {
        if (value.contains("${") || value.chars().anyMatch(Character::isISOControl)) {
            throw CommandFailure.misused(flag + ": not plain text (expected: no control characters or variables)");
        }
        return "  " + key + ": '" + value.replace("'", "''") + "'\n";
    }
}
