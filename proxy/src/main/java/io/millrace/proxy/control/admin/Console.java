package io.millrace.proxy.control.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The page on which a node is seen and steered: files of the program's own jar, which ask for the rest as any client does.
 *
 * <p>They say nothing of the node, so nobody has to show who he is for them. Threading: any.
 */
public final class Console {

    /** What a browser lets the page do: load these files, ask this node, and never take a text for markup or a script. */
    public static final String POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self' " + PageStyle.STYLE_SOURCE
                    + "; font-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
                    + "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private static final Pattern NAME = Pattern.compile("[a-z0-9-]+\\.([a-z0-9]+)");

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml",
            "woff2", "font/woff2");

    private Console() {}

    static List<Route> routes() {
        return List.of(
                Route.get("/", "The console", Object.class, call -> file("index.html"))
                        .openToAll(),
                Route.get("/console/{file}", "A part of it", Object.class, call -> file(call.named("file")))
                        .openToAll());
    }

    private static Answer file(String name) throws Problem {
        Matcher plain = NAME.matcher(name);
        String type = plain.matches() ? TYPES.get(plain.group(1)) : null;
        try (InputStream file = type == null ? null : Console.class.getResourceAsStream("console/" + name)) {
            if (file == null) {
                throw new Problem(HttpResponseStatus.NOT_FOUND, "no such file");
            }
            return new Answer.Whole(HttpResponseStatus.OK, type, file.readAllBytes());
        } catch (IOException broken) {
            throw new UncheckedIOException(name + " in the program's own jar cannot be read", broken);
        }
    }
}
