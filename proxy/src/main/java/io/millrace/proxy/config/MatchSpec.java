package io.millrace.proxy.config;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of a route's {@code match}. */
@NullMarked
public final class MatchSpec {
    private static final String HOST_FORM = "\\*|(?:\\*\\.)?" + Addresses.HOST_NAME + "\\.?|\\[[0-9A-Fa-f:.]+\\]";
    private static final String PATH_FORM = "=?/(?:[A-Za-z0-9._~!$&'()*+,;=:@/-]|%[0-9A-Fa-f]{2})*";
    private static final int MAX_HOST_LENGTH = 253;
    private static final int MAX_PATH_LENGTH = 1024;
    private static final int MAX_NAME_LENGTH = 64;
    private static final int MAX_ITEMS = 1000;
    private static final int MAX_REGEXES = 16;
    private static final int MAX_METHODS = 32;
    private static final String HOST_EXPECTED = "a host such as api.example.com or *.example.com, without port";
    private static final String PATH_EXPECTED = "a path such as /v1 (and what is below it) or =/login (nothing else)";

    static final Key<List<Located<String>>> HOST = Key.optional(
            "host",
            oneOrMore(
                    "hosts",
                    Scalars.text(HOST_EXPECTED, MAX_HOST_LENGTH, HOST_FORM, MatchSpec::host)
                            .expanding(Variables.Scope.ANYWHERE),
                    MAX_ITEMS),
            "any",
            "Exact host, or *.suffix for all its subdomains");
    static final Key<List<Located<String>>> PATH = Key.optional(
            "path",
            oneOrMore("paths", Scalars.text(PATH_EXPECTED, MAX_PATH_LENGTH, PATH_FORM, MatchSpec::path), MAX_ITEMS),
            "any",
            "Path prefix (/x or /x/*, which match /x and paths below it) or exact path (=/x)");
    static final Key<List<Located<Pattern>>> PATH_REGEX = Key.optional(
            "path-regex",
            oneOrMore("expressions", RegexType.of("a regular expression such as ^/v[0-9]+/"), MAX_REGEXES),
            "any",
            "RE2 expression that is searched for in the path, without the query; an alternative to path");
    private static final Key<List<Located<String>>> METHOD = Key.optional(
            "method",
            oneOrMore(
                    "methods",
                    Scalars.text(
                            "a method such as GET",
                            MAX_NAME_LENGTH,
                            "[A-Za-z][A-Za-z0-9_-]*",
                            text -> text.toUpperCase(Locale.ROOT)),
                    MAX_METHODS),
            "any",
            "Request method. GET does not include HEAD");
    private static final Key<List<ValueMatch>> HEADERS = Key.optional(
            "headers",
            new ValueMatchesType(FieldsType.name(), true),
            "any",
            "Conditions on request headers, which must all hold");
    private static final Key<List<ValueMatch>> QUERY = Key.optional(
            "query",
            new ValueMatchesType(
                    Scalars.text(
                            "a query parameter name such as page", MAX_NAME_LENGTH, "[\\x21-\\x7e]+", text -> text),
                    false),
            "any",
            "Conditions on decoded query parameters, which must all hold");

    /** What a listener that sees only a TLS server name cannot match. */
    static final List<Key<?>> HTTP_ONLY = List.of(PATH, PATH_REGEX, METHOD, HEADERS, QUERY);

    static final Section SECTION = new Section(List.of(HOST, PATH, PATH_REGEX, METHOD, HEADERS, QUERY));

    private MatchSpec() {}

    /** Refuses the key {@code prefix} of a policy on a route that matches by a regular expression. */
    public static void refusePrefix(
            Values route, Key<Values> policy, Key<String> prefix, String instead, Reading reading) {
        Values match = route.of(RouteSpec.MATCH);
        Values section = route.of(policy);
        if (match != null && match.says(PATH_REGEX) && section != null && section.says(prefix)) {
            reading.refuse(
                    section.located(prefix).spot(),
                    "prefix on a route with path-regex, which matches no prefix (expected: " + instead + ")");
        }
    }

    private static <T> ListType<T> oneOrMore(String items, ValueType<T> item, int max) {
        return new ListType<>(items, item, 1, max, true);
    }

    static MatchConfig build(Values match) {
        List<String> hosts = values(match, HOST);
        return new MatchConfig(
                hosts.contains("*") ? List.of() : hosts,
                values(match, PATH),
                values(match, PATH_REGEX),
                values(match, METHOD).stream().distinct().sorted().toList(),
                Objects.requireNonNullElse(match.of(HEADERS), List.of()),
                Objects.requireNonNullElse(match.of(QUERY), List.of()));
    }

    private static <T> List<T> values(Values match, Key<List<Located<T>>> key) {
        return match.items(key).stream().map(Located::value).toList();
    }

    /** Whether no part of a match was refused, so that it can be built. */
    static boolean isReadable(@Nullable Values match) {
        return match != null && SECTION.keys().stream().noneMatch(key -> match.says(key) && isRefused(match.of(key)));
    }

    private static boolean isRefused(@Nullable Object value) {
        return value == null
                || (value instanceof List<?> items
                        && items.stream()
                                .anyMatch(item -> item instanceof Located<?> located && located.value() == null));
    }

    /** How many entries of the route table a match takes: one for each host with each path. */
    static int entries(@Nullable Values match) {
        return match == null
                ? 1
                : Math.max(1, match.items(HOST).size())
                        * Math.max(
                                1,
                                match.items(PATH).size()
                                        + match.items(PATH_REGEX).size());
    }

    /** Checks the routes of one listener: no two may match the same requests. */
    static void check(List<Located<Values>> routes, Reading reading) {
        Map<List<Object>, Spot> first = new HashMap<>();
        for (Located<Values> route : routes) {
            Values values = route.value().of(RouteSpec.MATCH);
            if (values != null && values.says(PATH) && values.says(PATH_REGEX)) {
                reading.refuse(values.located(PATH_REGEX).spot(), "path-regex beside path (expected: one of them)");
            } else if (isReadable(values)) {
                MatchConfig match = build(values);
                for (String place : places(match)) {
                    Spot before = first.putIfAbsent(identity(place, match), route.spot());
                    if (before != null) {
                        Refused duplicate = new Refused("duplicate match", "once; first on line " + before.line());
                        reading.refuse(route.spot(), duplicate, place);
                        break;
                    }
                }
            }
        }
        WildcardPaths.warn(routes, reading);
    }

    /** Equal for a host and path, from {@link #places}, of two matches that take the same requests there. */
    static List<Object> identity(String place, MatchConfig match) {
        return List.of(place, match.methods(), match.headers(), match.query());
    }

    /** Each host with each path, as a text that is the same for all spellings. */
    static List<String> places(MatchConfig match) {
        List<String> paths = new ArrayList<>();
        for (String path : match.paths()) {
            boolean slash = path.length() > 1 && path.startsWith("/") && path.endsWith("/");
            paths.add("path " + (slash ? path.substring(0, path.length() - 1) : path));
        }
        match.pathRegexes().forEach(regex -> paths.add("path-regex " + regex.pattern()));
        List<String> places = new ArrayList<>();
        for (String host : match.hosts().isEmpty() ? List.of("any") : match.hosts()) {
            (paths.isEmpty() ? List.of("path any") : paths).forEach(path -> places.add("host " + host + ", " + path));
        }
        return places;
    }

    private static String host(String text) throws Refused {
        if (text.startsWith("[") && IpLiteral.parseOrNull(text.substring(1, text.length() - 1)) == null) {
            throw new Refused("not an IPv6 address", HOST_EXPECTED);
        }
        return text.replaceFirst("\\.$", "").toLowerCase(Locale.ROOT);
    }

    private static String path(String text) throws Refused {
        for (String segment : text.substring(text.indexOf('/')).split("/", -1)) {
            if (segment.equals(".") || segment.equals("..")) {
                throw new Refused("dot segment in", PATH_EXPECTED);
            }
        }
        return text;
    }
}
