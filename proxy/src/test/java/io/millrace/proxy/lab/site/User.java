package io.millrace.proxy.lab.site;

import io.millrace.proxy.feature.policy.auth.TestSigner;
import io.millrace.proxy.testing.MalformedMessage;
import io.millrace.proxy.testing.Pace;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** One user's checked requests for one service at one node. Threading: one thread at a time. */
final class User {
    /** The users, with the protocol of each. {@link Visitors} use HTTP/1.1. */
    static final Map<String, String> PROTOCOLS = Map.of("alice", "http/1.1", "bob", "h2", "carol", "h3");

    static final int PAGES = 4;
    private static final int MAX_REQUESTS_PER_CONNECTION = 16;

    private final Site site;
    private final History history;
    private final String name;
    private final SiteNode node;
    private final Service service;
    private final List<String> credentials;
    private final SplittableRandom random;
    private @Nullable Connection connection;
    private String cookie = "";
    private long connectedMillis;
    private long lastUseMillis;
    private int requests;

    User(Site site, History history, String name, SiteNode node, Service service, SplittableRandom random) {
        this.site = site;
        this.history = history;
        this.name = name;
        this.node = node;
        this.service = service;
        this.random = random;
        credentials = switch (service) {
            case ACCOUNT ->
                List.of(
                        "authorization",
                        "Bearer " + site.signer.token(TestSigner.claims("'sub':'" + name + "'")),
                        "x-session",
                        name);
            case PAGES, CART, RELAY, LIMITED -> List.of("x-user", name);
            case STOCK -> List.of();
        };
    }

    Void browse(BooleanSupplier goOn) throws IOException, GeneralSecurityException {
        while (goOn.getAsBoolean()) {
            history.calls.add(call());
            Pace.pause(Duration.ofMillis(random.nextInt(600)));
        }
        disconnect();
        return null;
    }

    Call call() throws IOException, GeneralSecurityException {
        if (connection != null
                && (connection.closing()
                        || connection.completed == MAX_REQUESTS_PER_CONNECTION
                        || random.nextInt(20) == 0)) {
            disconnect();
        }
        requests++;
        String path = "/" + service.label() + (service == Service.PAGES ? "/" + requests % PAGES : "");
        long startMillis = history.nowMillis();
        connectedMillis = connection == null ? startMillis : connectedMillis;
        long idleSinceMillis = connection == null ? startMillis : lastUseMillis;
        Call.Result result;
        String detail;
        try {
            Connection.Response response = checkedExchange(path);
            result = response.status() == 200
                    ? Call.Result.SERVED
                    : response.status() == 429 && service == Service.LIMITED
                            ? Call.Result.RATE_LIMITED
                            : Call.Result.ERROR;
            detail = result == Call.Result.SERVED
                    ? response.headers().getOrDefault("x-backend", "")
                    : response.status() + " " + firstLine(response);
            if (result == Call.Result.ERROR && service == Service.RELAY) {
                // An open TCP connection stays with its failing backend.
                disconnect();
            }
        } catch (IOException e) {
            result = e instanceof Connection.Failure failure
                    ? failure.result
                    : e instanceof MalformedMessage ? Call.Result.WRONG : Call.Result.BROKEN;
            detail = e.getMessage();
            disconnect();
        }
        lastUseMillis = history.nowMillis();
        return new Call(
                name,
                node.name,
                service,
                path,
                connectedMillis,
                idleSinceMillis,
                startMillis,
                lastUseMillis,
                result,
                detail);
    }

    private Connection.Response checkedExchange(String path) throws IOException, GeneralSecurityException {
        if (connection == null) {
            connection = Connection.open(
                    site.ca(),
                    node.address,
                    service == Service.RELAY ? "tcp" : PROTOCOLS.getOrDefault(name, "http/1.1"));
        }
        String nonce = name + "@" + node.name + path + "/" + requests;
        String upload = service == Service.CART ? upload(nonce) : "";
        String origin = "https://" + name + ".example.test";
        List<String> headers = new ArrayList<>(List.of(StampFilter.NONCE, nonce, "origin", origin));
        headers.addAll(credentials);
        if (!cookie.isEmpty()) {
            headers.addAll(List.of("cookie", cookie));
        }
        Connection.Response response = connection.exchange(path, upload, headers.toArray(String[]::new));
        connection.completed++;
        cookie = response.headers().getOrDefault("set-cookie", cookie).split(";", 2)[0];
        String expected = switch (service) {
            case PAGES -> Backend.body(path);
            case STOCK -> Backend.privateBody(Backend.ANONYMOUS, nonce, upload);
            case ACCOUNT, CART, RELAY -> Backend.privateBody(name, nonce, upload);
            case LIMITED -> "admitted";
        };
        if (response.status() == 200 && !response.body().equals(expected)) {
            throw new Connection.Failure(
                    Call.Result.WRONG,
                    "%d bytes that begin \"%s\" (expected: %d bytes for %s)"
                            .formatted(response.body().length(), firstLine(response), expected.length(), nonce));
        }
        String allowed = response.headers().get("access-control-allow-origin");
        boolean needsOrigin = service != Service.RELAY && (response.status() == 200 || response.status() == 429);
        if ((needsOrigin || allowed != null) && !origin.equals(allowed)) {
            throw new Connection.Failure(
                    Call.Result.WRONG, "%d for origin %s (expected: %s)".formatted(response.status(), allowed, origin));
        }
        Stamps stamps = Stamps.of(response.headers());
        if (!stamps.fit(service, response.status(), nonce)) {
            throw new Connection.Failure(
                    Call.Result.WRONG, "%d with %s (expected: %s)".formatted(response.status(), stamps, nonce));
        }
        return response;
    }

    /** Some uploads, and their responses, are buffered on disk. The HTTP/2 test client has no flow control for those. */
    private String upload(String nonce) {
        boolean large = PROTOCOLS.get(name).equals("http/1.1") && random.nextInt(12) == 0;
        return nonce.repeat(large ? 1 + Backend.LARGE_BYTES / nonce.length() : 1 + random.nextInt(200));
    }

    private static String firstLine(Connection.Response response) {
        return response.body().lines().findFirst().orElse("");
    }

    void disconnect() throws IOException {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }
}
