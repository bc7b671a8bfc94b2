package io.millrace.proxy.lab;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.HostNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A Chromium without a screen, which does what a person would: goes to a page, presses keys, looks. It takes any certificate.
 *
 * <p>Ownership: closing ends it and its driver, and removes its profile. Threading: the test's thread.
 * <br>Spec: W3C WebDriver, with Chromium's own command for what that lacks. Why: a client library for it brings some thirty others.
 */
public final class Browser implements AutoCloseable {
    /** The key of that name, for {@link #press}. */
    public static final String ENTER = "\uE007";

    public static final String TAB = "\uE004";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration BOUND = Duration.ofSeconds(60);
    private static final String STARTED = "started successfully on port ";

    /** Has a client certificate sent without the dialog in which a user would choose it. */
    private static final Map<String, Object> ANY_CERTIFICATE = Map.of(
            "profile.content_settings.exceptions.auto_select_certificate",
            Map.of("*,*", Map.of("setting", Map.of("filters", List.of(Map.of())))));

    private final HttpClient client = HttpClient.newHttpClient();
    private final FileLock network = HostNetwork.keepUnchanged();
    private final Path profile;
    private final ChildProcess driver;
    private final String session;

    private Browser(Path profile, List<String> quicArguments) throws IOException {
        this.profile = profile;
        driver = new ChildProcess(Map.of("HOME", profile.toString()), Programs.chromedriver(), "--port=0");
        String line = driver.awaitLine(said -> said.contains(STARTED));
        String port = line.substring(line.indexOf(STARTED) + STARTED.length()).replace(".", "");
        String root = "http://127.0.0.1:" + port + "/session";
        Map<String, Object> options = Map.of(
                "binary", Programs.chromium(), "args", arguments(profile, quicArguments), "prefs", ANY_CERTIFICATE);
        Map<String, Object> wanted =
                Map.of("alwaysMatch", Map.of("goog:chromeOptions", options, "acceptInsecureCerts", true));
        session = root + "/"
                + post(root, Map.of("capabilities", wanted)).get("sessionId").asString();
    }

    public static Browser start() throws IOException {
        return new Browser(Files.createTempDirectory("browser"), List.of("--disable-quic"));
    }

    /** Starts a browser that has a client certificate. */
    public static Browser startWithCertificate(X509Bundle client) throws Exception {
        Path home = Files.createTempDirectory("browser");
        var pem = Certificates.write(home, "client", client);
        Shell.HOST.run("""
                cd "$1" && mkdir -p .pki/nssdb &&
                openssl pkcs12 -export -in "$2" -inkey "$3" -out client.p12 -passout pass:test &&
                "$4" -d sql:.pki/nssdb -K '' -i client.p12 -W test
                """, home, pem.chain(), pem.key(), Programs.pk12util());
        return new Browser(home, List.of("--disable-quic"));
    }

    /**
     * Starts a browser that finds {@code host} at 127.0.0.1, and uses QUIC once an Alt-Svc header offers it.
     *
     * <p>Why: QUIC needs a certificate from a public root, except for the hosts of {@code --origin-to-force-quic-on}.
     * Naming an unused port there grants the exception and forces nothing.
     *
     * @param keyHash the SHA-256 of the certificate's public key, in Base64
     */
    public static Browser startWithQuic(String host, String keyHash) throws IOException {
        return new Browser(
                Files.createTempDirectory("browser"),
                List.of(
                        "--no-proxy-server",
                        "--host-resolver-rules=MAP " + host + " 127.0.0.1, MAP * ~NOTFOUND",
                        "--origin-to-force-quic-on=" + host + ":1",
                        "--ignore-certificate-errors-spki-list=" + keyHash));
    }

    private static List<String> arguments(Path profile, List<String> quicArguments) {
        List<String> arguments = new ArrayList<>(List.of(
                "--headless=new",
                "--disable-gpu",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--hide-scrollbars",
                "--user-data-dir=" + profile));
        arguments.addAll(quicArguments);
        if (System.getProperty("user.name").equals("root")) {
            arguments.add("--no-sandbox");
        }
        return arguments;
    }

    public void open(String url) {
        post(session + "/url", Map.of("url", url));
    }

    /** Goes to a page in a tab of its own, in front of those that are there. */
    public void openInFront(String url) {
        show(post(session + "/window/new", Map.of("type", "tab")).get("handle").asString());
        open(url);
    }

    /** Waits until the page has opened a second tab, and brings that one to the front. */
    public void showOtherTab() {
        String current = get(session + "/window").asString();
        Await.until(
                BOUND,
                () -> "a second tab",
                () -> get(session + "/window/handles").size() == 2);
        JsonNode tabs = get(session + "/window/handles");
        show(tabs.get(tabs.get(0).asString().equals(current) ? 1 : 0).asString());
    }

    private JsonNode get(String url) {
        try {
            return ask(HttpRequest.newBuilder(URI.create(url)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void show(String tab) {
        post(session + "/window", Map.of("handle", tab));
    }

    /** Closes the tab in front; another one is there then. */
    public void closeTab() throws IOException {
        show(ask(HttpRequest.newBuilder(URI.create(session + "/window")).DELETE())
                .get(0)
                .asString());
    }

    /** What {@code script}, the body of a function, returns. */
    public JsonNode run(String script) {
        return post(session + "/execute/sync", Map.of("script", script, "args", List.of()));
    }

    /** Empties the browser's own HTTP cache. */
    public void clearCache() {
        command("Network.clearBrowserCache", Map.of());
    }

    /** Runs a script in every page from here on, before any of the page's own. */
    public void runFirst(String script) {
        command("Page.addScriptToEvaluateOnNewDocument", Map.of("source", script));
    }

    /** Waits until an expression of JavaScript is true. */
    public void await(String expression) {
        Await.until(
                BOUND,
                () -> expression + " on a page that says: "
                        + run("return document.body.innerText").asString(),
                () -> run("return Boolean(" + expression + ")").asBoolean());
    }

    /** Presses keys one by one, wherever the focus is. */
    public void press(String keys) {
        List<Map<String, String>> strokes = keys.codePoints()
                .mapToObj(Character::toString)
                .flatMap(key ->
                        Stream.of(Map.of("type", "keyDown", "value", key), Map.of("type", "keyUp", "value", key)))
                .toList();
        post(
                session + "/actions",
                Map.of("actions", List.of(Map.of("type", "key", "id", "keyboard", "actions", strokes))));
    }

    /** Has a window of this size, on a machine whose user likes {@code scheme}: {@code light} or {@code dark}. */
    public void look(int width, int height, String scheme) {
        command(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
        command(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    /** Moves the tab in front to a time zone, such as {@code Asia/Tokyo}. */
    public void timeZone(String zone) {
        command("Emulation.setTimezoneOverride", Map.of("timezoneId", zone));
    }

    public void photograph(Path file) throws IOException {
        String picture = command("Page.captureScreenshot", Map.of("format", "png"))
                .get("data")
                .asString();
        Files.createDirectories(file.getParent());
        Files.write(file, Base64.getDecoder().decode(picture));
    }

    private JsonNode command(String name, Map<String, Object> parameters) {
        return post(session + "/goog/cdp/execute", Map.of("cmd", name, "params", parameters));
    }

    private JsonNode post(String url, Map<String, ?> body) {
        try {
            return ask(HttpRequest.newBuilder(URI.create(url))
                    .header("Content-Type", "application/json")
                    .POST(BodyPublishers.ofString(JSON.writeValueAsString(body))));
        } catch (IOException e) {
            throw new AssertionError("the browser's driver does not answer, it said " + driver.lines(), e);
        }
    }

    private JsonNode ask(HttpRequest.Builder request) throws IOException {
        try {
            String answer = client.send(request.timeout(BOUND).build(), BodyHandlers.ofString())
                    .body();
            JsonNode value = JSON.readTree(answer).get("value");
            if (value.has("error")) {
                throw new AssertionError(value.get("message").asString());
            }
            return value;
        } catch (InterruptedException e) {
            throw new AssertionError("interrupted while the browser works", e);
        }
    }

    @Override
    public void close() throws IOException {
        try {
            ask(HttpRequest.newBuilder(URI.create(session)).DELETE());
        } finally {
            network.close();
            driver.close();
            try (Stream<Path> files = Files.walk(profile)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }
}
