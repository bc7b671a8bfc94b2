package io.millrace.proxy.lab.acme;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;

/** The CA inside Caddy, which is step-ca. It keeps its root and accounts in the directory, and has no ARI. */
final class CaddyCa extends LabCa {
    static final String PATH = "/acme/local/directory";

    private static final String CONFIG = """
            {
                admin off
                skip_install_trust
                auto_https off
            }
            https://127.0.0.1:14000 {
                bind 127.0.0.1
                tls %s %s
                log
                acme_server
            }
            """;

    private final ChildProcess process;

    CaddyCa(Path directory) throws IOException, GeneralSecurityException {
        super(directory);
        Path config = Files.writeString(directory.resolve("Caddyfile"), CONFIG.formatted(https.chain(), https.key()));
        // Caddy's own setting for resolvers applies only to DNS-01.
        Path resolvers =
                Files.writeString(directory.resolve("resolv.conf"), "nameserver " + RESOLVER.replace(":53", "\n"));
        String home = directory.toString();
        process = new ChildProcess(
                Map.of("HOME", home, "XDG_DATA_HOME", home, "XDG_CONFIG_HOME", home),
                "unshare",
                "-m",
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"",
                resolvers.toString(),
                Programs.caddy(),
                "run",
                "--config",
                config.toString());
        Poll.until(() -> "Caddy listens: " + process.lines(), () -> accepts(14000));
        trust(Files.readAllBytes(directory.resolve("caddy/pki/authorities/local/root.crt")));
    }

    /** The number of requests whose path has this last segment. */
    long requests(String segment) {
        return process.count("/" + segment + "\"");
    }

    @Override
    public void close() {
        process.close();
        super.close();
    }
}
