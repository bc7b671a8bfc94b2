package io.millrace.proxy.control.client;

import io.millrace.healthcheck.http.HostNames;
import io.millrace.proxy.net.tls.PemContext;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import javax.net.ssl.SSLContext;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Where the admin API of a node is, and how one gets in. */
public final class AdminOptions {

    private static final String TOKEN = "MILLRACE_TOKEN";
    private static final String TOKEN_FILE = "MILLRACE_TOKEN_FILE";

    @Option(
            names = "--address",
            paramLabel = "URL",
            scope = ScopeType.INHERIT,
            defaultValue = "http://127.0.0.1:9900",
            description = "URL of the node's admin API (default: ${DEFAULT-VALUE}).")
    private String address;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "File that contains your bearer token (default: the token in " + TOKEN
                    + ", else the file that " + TOKEN_FILE + " names).")
    private Path tokenFile;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "CA that signed the node's certificate (default: the system's trust store).")
    private Path ca;

    @Option(
            names = "--certificate",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "Client certificate for mTLS. Needs --key unless the file also contains the key.")
    private Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "Private key for --certificate.")
    private Path key;

    /** The way to the node. Errors: for an address or a file that cannot be used. */
    public AdminClient client() throws CommandFailure {
        if (certificate == null && key != null) {
            throw CommandFailure.misused("--key needs --certificate");
        }
        return new AdminClient(uri(), tokenOrNull(System.getenv()), tlsOrNull());
    }

    private URI uri() throws CommandFailure {
        String full = address.contains("://") ? address : "http://" + address;
        try {
            URI uri = URI.create(full.endsWith("/") ? full.substring(0, full.length() - 1) : full);
            if (uri.getHost() != null && uri.getScheme().matches("https?")) {
                return uri;
            }
        } catch (IllegalArgumentException ignored) {
            // Told of below, like what is an address of something else.
        }
        throw CommandFailure.misused(
                "--address: \"" + address + "\"" + HostNames.hint(full) + " (expected: such as http://127.0.0.1:9900)");
    }

    String tokenOrNull(Map<String, String> environment) throws CommandFailure {
        if (tokenFile != null) {
            return lastWord(tokenFile, "--token-file");
        }
        if (environment.containsKey(TOKEN)) {
            return oneWord(environment.get(TOKEN), TOKEN);
        }
        return environment.containsKey(TOKEN_FILE) ? lastWord(Path.of(environment.get(TOKEN_FILE)), TOKEN_FILE) : null;
    }

    private static String oneWord(String token, String source) throws CommandFailure {
        if (!token.matches("[\\x21-\\x7e]+")) {
            throw CommandFailure.misused(source + ": no token (expected: one word)");
        }
        return token;
    }

    /** The token of a file that has nothing else, or of the first line of a node's own file of tokens. */
    private static String lastWord(Path file, String namedBy) throws CommandFailure {
        try {
            String line = Files.readString(file)
                    .lines()
                    .map(String::strip)
                    .filter(each -> !each.isEmpty() && each.charAt(0) != '#')
                    .findFirst()
                    .orElse("");
            return oneWord(line.replaceFirst(".*\\s", ""), file.toString());
        } catch (IOException unreadable) {
            throw CommandFailure.misused(namedBy + ": cannot be read: " + unreadable.getMessage());
        }
    }

    private SSLContext tlsOrNull() throws CommandFailure {
        if (ca == null && certificate == null) {
            return null;
        }
        try {
            return PemContext.of(ca, certificate, key);
        } catch (IOException unusable) {
            throw CommandFailure.misused(unusable.getMessage());
        }
    }
}
