package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.nginx.NginxText.Variable;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The value of {@code $invalid_referer}. */
@NullMarked
final class Referers {

    private static final NginxText REFERER = NginxText.of(new Variable("http_referer"));
    private static final String SCHEME = "^https?://";

    private Referers() {}

    static List<Valued> lookUp(RequestFlow flow) {
        List<String> valid = flow.scope.all("valid_referers").stream()
                .flatMap(each -> each.args().stream())
                .flatMap(each -> each.equals("server_names")
                        ? ServerNameOrder.names(flow.server.scope()).stream()
                        : Stream.of(each))
                .toList();
        List<Valued> values = new ArrayList<>();
        List<RequestFlow> rest = List.of(flow);
        for (String entry : valid) {
            TextPattern pattern = TextPattern.regex(regex(entry), true);
            Split split = new Split();
            for (RequestFlow each : rest) {
                if (pattern == null) {
                    values.add(new Valued(each, NginxText.UNKNOWN));
                } else if (entry.matches("none|blocked")) {
                    split.add(TextTests.split(
                            each,
                            REFERER,
                            entry.equals("none") ? List.of() : List.of(TextPattern.NOT_EMPTY),
                            List.of(pattern)));
                } else {
                    split.add(TextTests.split(each, REFERER, List.of(pattern), List.of()));
                }
            }
            split.yes().forEach(each -> values.add(new Valued(each, NginxText.EMPTY)));
            rest = split.no();
        }
        rest.forEach(each -> values.add(new Valued(each, NginxText.of(valid.isEmpty() ? "" : "1"))));
        return values;
    }

    /** What a valid header has; for none and blocked, what it lacks. */
    private static String regex(String entry) {
        if (entry.matches("none|blocked")) {
            return entry.equals("none") ? "^" : SCHEME;
        }
        if (entry.startsWith("~")) {
            return SCHEME
                    + (Pcre.isAnchored(entry.substring(1)) ? entry.substring(2) : ".*(?:" + entry.substring(1) + ")");
        }
        String[] parts = entry.split("/", 2);
        String host = Pcre.quote(parts[0])
                .replaceFirst("^\\\\\\.", "(?:[^/:]+\\\\.)?")
                .replace("\\*", "[^/:]+");
        return SCHEME + host + (parts.length == 1 ? "(?:[:/]|$)" : "(?::[^/]*)?/(?-i:" + Pcre.quote(parts[1]) + ")");
    }
}
