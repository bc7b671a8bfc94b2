package io.millrace.bench.compare.interfaces;

import io.millrace.bench.compare.host.CannotCompare;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Times the console in headless Chromium, over WebDriver. Each time ends when the browser has drawn the result. */
@NullMarked
final class ConsoleRows {
    private static final JsonMapper JSON = new JsonMapper();
    private static final String DRIVER = "http://127.0.0.1:9515";
    private static final String OPEN = "Console: open";
    private static final String REFRESH = "Console: draw a new status";
    private static final String FIND = "Console: find a pool";
    private static final String DRILL = "Console: open the drill dialog";

    private static final String HELPERS = """
            const drawn = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
            const shown = async (selector) => { while (!document.querySelector(selector)) await drawn(); await drawn(); };
            let began = performance.now();
            """;

    private final SitesNode node;
    private final String session;

    private ConsoleRows(SitesNode node) throws IOException, InterruptedException {
        this.node = node;
        node.launch(DRIVER + "/status", "chromedriver.log", "chromedriver", "--port=9515");
        List<String> flags = List.of(
                "--headless=new",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-background-networking",
                "--window-size=1400,1000",
                "--user-data-dir=" + Files.createTempDirectory(node.file(""), "browser"));
        Map<String, Object> wanted = Map.of(
                "goog:chromeOptions", Map.of("args", flags),
                "timeouts", Map.of("script", 1000 * SitesNode.PATIENCE_SECONDS));
        JsonNode created = post(DRIVER + "/session", Map.of("capabilities", Map.of("alwaysMatch", wanted)));
        session = DRIVER + "/session/" + created.get("sessionId").asString();
    }

    static void measure(SitesNode node, Timings timings) throws IOException, InterruptedException {
        if (List.of(OPEN, REFRESH, FIND, DRILL).stream().noneMatch(timings::wants)) {
            return;
        }
        ConsoleRows console = new ConsoleRows(node);
        console.open();
        timings.time(OPEN, console::open);
        timings.time(REFRESH, () -> console.time("""
                const parse = Response.prototype.json;
                await new Promise((done) => Response.prototype.json = async function () {
                  if (!this.url.endsWith('/status')) {
                    return parse.call(this);
                  }
                  const text = await this.text();
                  Response.prototype.json = parse;
                  began = performance.now();
                  done();
                  return JSON.parse(text);
                });"""));
        console.photograph();
        timings.time(FIND, () -> console.time("""
                const find = document.querySelector('.flows input');
                find.value = find.value ? '' : 'site7';
                find.dispatchEvent(new Event('input'));"""));
        timings.time(DRILL, () -> console.time("""
                document.querySelector('dialog[open]')?.close();
                document.querySelector('#drills-title + button').click();
                await shown('dialog[open] .targets label');"""));
        console.send(HttpRequest.newBuilder(URI.create(console.session)).DELETE());
    }

    private double open() throws IOException, InterruptedException {
        post(session + "/url", Map.of("url", "about:blank"));
        post(session + "/url", Map.of("url", SitesNode.ADMIN));
        return time("began = 0; await shown('tr.pool');");
    }

    /** Returns the milliseconds from {@code began}, which the script may set, to the frame after the script. */
    private double time(String script) throws IOException, InterruptedException {
        String timed =
                "return (async () => {" + HELPERS + script + "await drawn(); return performance.now() - began;})()";
        return post(session + "/execute/sync", Map.of("script", timed, "args", List.of()))
                .asDouble();
    }

    private void photograph() throws IOException, InterruptedException {
        JsonNode picture = send(HttpRequest.newBuilder(URI.create(session + "/screenshot")));
        Files.write(
                node.file("console-" + node.sites() + ".png"),
                Base64.getDecoder().decode(picture.asString()));
    }

    private JsonNode post(String url, Map<String, ?> body) throws IOException, InterruptedException {
        return send(
                HttpRequest.newBuilder(URI.create(url)).POST(BodyPublishers.ofString(JSON.writeValueAsString(body))));
    }

    private JsonNode send(HttpRequest.Builder request) throws IOException, InterruptedException {
        request.timeout(Duration.ofSeconds(SitesNode.PATIENCE_SECONDS));
        JsonNode value = JSON.readTree(node.http()
                        .send(request.build(), BodyHandlers.ofString())
                        .body())
                .get("value");
        if (value.has("error")) {
            throw new CannotCompare("Chromium: " + value.get("message").asString());
        }
        return value;
    }
}
