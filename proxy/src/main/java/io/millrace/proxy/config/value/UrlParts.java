package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Variables;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The value types for the hosts, paths and URLs of redirects and rewrites. No variable can choose their host. */
@NullMarked
public final class UrlParts {

    private static final int MAX_LENGTH = 2048;

    /** Stand for variables while the form of a template is checked; no template has control characters. */
    private static final char HOST = '\1';

    private static final char PATH = '\2';
    private static final char OTHER = '\3';
    private static final char QUERY_SUFFIX = '\4';

    private static final String AUTHORITY = "(?:[A-Za-z0-9._\\x01-]+|\\[[0-9A-Fa-f:.]+])(?::([0-9]{1,5}))?";
    private static final Pattern HOST_FORM = Pattern.compile(AUTHORITY);
    private static final Pattern ABSOLUTE =
            Pattern.compile("(?:[A-Za-z][A-Za-z0-9+.-]*:)?//" + AUTHORITY + "(?:[/?#\\x02].*)?");
    private static final Pattern RELATIVE = Pattern.compile("(?:/(?!/)|[?\\x02]).*");

    private static final String HOST_EXPECTED = "a host such as www.example.com or www.%{host}, with or without port";
    private static final String PREFIX_EXPECTED = "a path such as / or /v2, percent-encoded and without query";
    private static final String LOCATION_EXPECTED =
            "a URL such as https://example.com%{target}, or a path such as /login";

    private UrlParts() {}

    public static ScalarType<ValueTemplate> host() {
        return Scalars.text(HOST_EXPECTED, MAX_LENGTH, "[!-~]+", text -> {
                    ValueTemplate host = ValueTemplate.parse(text, ValueTemplate.Phase.REQUEST);
                    if (!matches(HOST_FORM, shape(host))) {
                        throw new Refused("not valid", HOST_EXPECTED + "; no other variable");
                    }
                    return host;
                })
                .expanding(Variables.Scope.ANYWHERE);
    }

    /** A group such as {@code $1} may stand where a path does. */
    public static ScalarType<ValueTemplate> location() {
        return Scalars.text(LOCATION_EXPECTED, MAX_LENGTH, "[!-\\[\\]-~]+", text -> {
                    ValueTemplate location = ValueTemplate.parse(text, ValueTemplate.Phase.REQUEST);
                    if (!isLocation(shape(location).replaceAll("[$][0-9]", String.valueOf(PATH)))) {
                        throw new Refused("not valid", LOCATION_EXPECTED + "; no variable in the host but %{host}");
                    }
                    return location;
                })
                .expanding(Variables.Scope.ANYWHERE);
    }

    /** Whether a location is no URL unless its groups are replaced. */
    public static boolean needsGroups(ValueTemplate location) {
        return !isLocation(shape(location));
    }

    private static boolean isLocation(String shape) {
        // An empty query must not let what follows it become part of the host.
        String closed = shape.replaceFirst("(?<=.)" + QUERY_SUFFIX + "$", "?");
        return matches(ABSOLUTE, closed) || RELATIVE.matcher(closed).matches();
    }

    public static ScalarType<String> prefix() {
        return Scalars.text(PREFIX_EXPECTED, MAX_LENGTH, "/[A-Za-z0-9._~!$&'()*+,;=:@/%-]*", text -> {
            checkPath(text, PREFIX_EXPECTED);
            return text;
        });
    }

    /** Refuses what no request may have in its path: a broken escape, or a segment that climbs. */
    public static void checkPath(String path, String expected) throws Refused {
        if (path.replaceAll("%[0-9A-Fa-f]{2}", "").contains("%")) {
            throw new Refused("% without two hexadecimal digits in", expected);
        }
        if ((path + "/").contains("/../") || (path + "/").contains("/./")) {
            throw new Refused("dot segment in", expected);
        }
    }

    private static boolean matches(Pattern form, String shape) {
        Matcher matcher = form.matcher(shape);
        return matcher.matches() && (matcher.group(1) == null || Integer.parseInt(matcher.group(1)) <= 65535);
    }

    private static String shape(ValueTemplate template) {
        StringBuilder shape = new StringBuilder();
        for (LogPart part : template.parts()) {
            if (part instanceof LogPart.Literal literal) {
                shape.append(literal.text());
            } else if (part instanceof LogPart.Known known) {
                shape.append(
                        switch (known.field()) {
                            case HOST, HOST_LOWER -> String.valueOf(HOST);
                            case PATH, TARGET -> String.valueOf(PATH);
                            case QUERY_SUFFIX -> String.valueOf(QUERY_SUFFIX);
                            case SCHEME -> "http";
                            case LISTENER_PORT -> "1";
                            default -> String.valueOf(OTHER);
                        });
            } else {
                shape.append(OTHER);
            }
        }
        return shape.toString();
    }
}
