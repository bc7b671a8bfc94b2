package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.AlarmSpec;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys that say how to reach Consul or a Kubernetes API server. */
@NullMarked
public final class RegistrySpec {
    public static final String NO_SERVER =
            "this process is not in a Kubernetes pod (expected: server, token-file and ca-file)";
    public static final String LABEL = "[a-z0-9](?:[a-z0-9-]*[a-z0-9])?";

    private static final Path SERVICE_ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

    static final Key<FileRef> TOKEN_FILE =
            Key.optional("token-file", new FileType(), "none", "File with the ACL token. It is read for each request");
    static final Key<FileRef> CA_FILE = Key.optional(
            "ca-file", new FileType(), "the system's CAs", "PEM file with the CA certificates of the server");
    public static final Key<URI> API_SERVER =
            Key.optional("server", url("an API server"), "that of the pod's cluster", "URL of the API server");
    public static final Key<FileRef> API_TOKEN_FILE = Key.optional(
            TOKEN_FILE.name(),
            new FileType(),
            "the service account's, without server",
            "File with the bearer token. It is read for each request");
    public static final Key<FileRef> API_CA_FILE = Key.optional(
            CA_FILE.name(),
            new FileType(),
            "the service account's without server, else the system's CAs",
            CA_FILE.doc());

    private RegistrySpec() {}

    static ScalarType<URI> url(String whose) {
        return AlarmSpec.address(whose).expanding(Variables.Scope.ANYWHERE);
    }

    static void checkServer(@Nullable Values source, Key<URI> server, Reading reading) {
        if (source == null) {
            return;
        }
        URI url = source.of(server);
        if (url != null && url.getRawQuery() != null) {
            reading.refuse(
                    source.located(server).spot(), "a query in the URL (expected: none; a token goes into token-file)");
        }
        FileRef token = source.of(TOKEN_FILE);
        if (token != null
                && url != null
                && "http".equalsIgnoreCase(url.getScheme())
                && !url.getHost().matches("localhost|127\\..*|\\[::1]")) {
            reading.warn(
                    source.located(TOKEN_FILE).spot(), "the token travels unencrypted (expected: an https:// server)");
        }
        try {
            RegistryClients.token(token == null ? null : token.path());
        } catch (IOException e) {
            reading.warn(source.located(TOKEN_FILE).spot(), String.valueOf(e.getMessage()));
        }
        try {
            RegistryClients.trusted(path(source, CA_FILE, null));
        } catch (IOException e) {
            reading.warn(source.located(CA_FILE).spot(), String.valueOf(e.getMessage()));
        }
    }

    public static void checkApiServer(Located<Values> keys, Reading reading) {
        checkServer(keys.value(), API_SERVER, reading);
        if (!keys.value().says(API_SERVER) && serverOfPod() == null) {
            reading.warn(keys.spot(), NO_SERVER);
        }
    }

    /** Null outside a pod, if none is set. The service account's token goes only to the pod's own API server. */
    public static @Nullable RegistryServer apiServer(Values keys) {
        boolean inPod = !keys.says(API_SERVER);
        URI url = inPod ? serverOfPod() : keys.of(API_SERVER);
        return url == null
                ? null
                : new RegistryServer(
                        url,
                        path(keys, TOKEN_FILE, inPod ? SERVICE_ACCOUNT.resolve("token") : null),
                        path(keys, CA_FILE, inPod ? SERVICE_ACCOUNT.resolve("ca.crt") : null));
    }

    static @Nullable Path path(Values keys, Key<FileRef> key, @Nullable Path otherwise) {
        FileRef file = keys.of(key);
        return file == null ? otherwise : file.path();
    }

    private static @Nullable URI serverOfPod() {
        String host = System.getenv("KUBERNETES_SERVICE_HOST");
        InetSocketAddress address = host == null
                ? null
                : Instance.address((host.contains(":") ? "[" + host + "]" : host) + ":"
                        + System.getenv().getOrDefault("KUBERNETES_SERVICE_PORT", "443"));
        return address == null ? null : URI.create("https://" + Instance.text(address));
    }

    /** The fallback applies outside a pod, and for another API server. */
    public static String namespaceOfPod(Values keys, String fallback) {
        if (keys.says(API_SERVER)) {
            return fallback;
        }
        try {
            String name = Files.readString(SERVICE_ACCOUNT.resolve("namespace")).strip();
            return name.matches(LABEL) ? name : fallback;
        } catch (IOException noPod) {
            return fallback;
        }
    }
}
