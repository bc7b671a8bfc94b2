package io.millrace.proxy.config.spec;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.policy.ValueMatch;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.ExclusionsType;
import io.millrace.proxy.config.value.FieldsType;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.NetworkList;
import io.millrace.proxy.config.value.RegexType;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of a route's {@code match}. */
@NullMarked
public final class MatchSpec {
    private static final String HOST_FORM = "\\*|(?:\\*\\.)?" + Addresses.HOST_NAME + "\\.?|\\[[0-9A-Fa-f:.]+\\]";
    private static final String PATH_FORM = "=?/(?:[A-Za-z0-9._~!$&'()*+,;=:@/-]|%[0-9A-Fa-f]{2})*";
    private static final String PATH_CHARACTER = "(?:[!\"$&->@-~]|%[0-9A-Fa-f]{2})";
    private static final String IN_FILE_ORDER = " (needs route-order: file)";
    private static final int MAX_HOST_LENGTH = 253;
    private static final int MAX_PATH_LENGTH = 1024;
    private static final int MAX_NAME_LENGTH = 64;
    private static final int MAX_ITEMS = 1000;
    private static final int MAX_REGEXES = 16;
    private static final int MAX_HOST_REGEXES = 64;
    private static final int MAX_BLOCKS = 20_000;
    private static final int MAX_METHODS = 32;
    private static final String HOST_EXPECTED = "a host such as api.example.com or *.example.com, without port";
    private static final String PATH_EXPECTED = "a path such as /v1 (and what is below it) or =/login (nothing else)";

    public static final Key<List<Located<String>>> HOST = Key.optional(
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
            "Path prefix (/x or /x/*, which match /x and paths below it) or exact path (=/x). On a protected"
                    + " route, * stands for any text");
    static final Key<List<Located<Pattern>>> PATH_REGEX = Key.optional(
            "path-regex",
            oneOrMore("expressions", RegexType.of("a regular expression such as ^/v[0-9]+/"), MAX_REGEXES),
            "any",
            "RE2 expression that is searched for in the path, without the query");
    public static final ValueType<List<Located<String>>> METHODS = oneOrMore(
            "methods",
            Scalars.text(
                    "a method such as GET",
                    MAX_NAME_LENGTH,
                    "[A-Za-z][A-Za-z0-9_-]*",
                    text -> text.toUpperCase(Locale.ROOT)),
            MAX_METHODS);
    private static final Key<List<Located<String>>> METHOD =
            Key.optional("method", METHODS, "any", "Request method. GET does not include HEAD");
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
    private static final Key<List<ValueMatch>> RAW = Key.optional(
            "raw",
            new ValueMatchesType(Scalars.text("target or query", MAX_NAME_LENGTH, "target|query", text -> text), false),
            "any",
            "Conditions on the whole query, or on the target (path and query), as the client sent them");
    private static final Key<FileRef> FILE_EXISTS = Key.optional(
            "file-exists",
            FileType.servable(),
            "none",
            "File or directory that must exist on this node. A change applies within a second");

    static final Key<List<Located<Pattern>>> HOST_REGEX = Key.optional(
            "host-regex",
            oneOrMore("expressions", RegexType.of("a regular expression such as ^www[0-9]*[.]"), MAX_HOST_REGEXES),
            "any",
            "RE2 expression that is searched for in the host, in lower case and without port" + IN_FILE_ORDER);
    static final Key<List<Located<String>>> PATH_PREFIX = Key.optional(
            "path-prefix",
            pathTexts("a percent-encoded start of a path, such as /api", "/" + PATH_CHARACTER + "*"),
            "any",
            "Text that the path starts with: /api also matches /apiary" + IN_FILE_ORDER);
    static final Key<List<Located<String>>> PATH_SUFFIX = Key.optional(
            "path-suffix",
            pathTexts("a percent-encoded end of a path, such as .css", PATH_CHARACTER + "+"),
            "any",
            "Text that the path ends with" + IN_FILE_ORDER);
    static final Key<Boolean> IGNORE_CASE = Key.withDefault(
            "ignore-case",
            Scalars.bool(),
            "false",
            "Ignore case in path, path-prefix, path-suffix and path-regex" + IN_FILE_ORDER);
    private static final Key<Scheme> SCHEME = Key.optional(
            "scheme",
            Scalars.oneOf(Scheme.class),
            "any",
            "Scheme that a trusted proxy reports, or else the listener's");
    private static final Key<List<Located<Cidr>>> SOURCE = Key.optional(
            "source",
            NetworkList.ofBlocks(1, MAX_BLOCKS),
            "any",
            "Address of the client, behind trusted proxies if there are any");

    static final List<Key<?>> PATH_KEYS = List.of(PATH, PATH_PREFIX, PATH_SUFFIX, PATH_REGEX);

    /** What a listener that sees only a TLS server name cannot match. */
    static final List<Key<?>> HTTP_ONLY =
            List.of(PATH, PATH_PREFIX, PATH_SUFFIX, PATH_REGEX, IGNORE_CASE, METHOD, HEADERS, QUERY, RAW, SCHEME);

    private static final List<Key<?>> CONDITIONS = List.of(
            HOST,
            HOST_REGEX,
            PATH,
            PATH_PREFIX,
            PATH_SUFFIX,
            PATH_REGEX,
            IGNORE_CASE,
            METHOD,
            HEADERS,
            QUERY,
            RAW,
            SCHEME,
            SOURCE,
            FILE_EXISTS);

    static final Key<List<Located<Values>>> NOT = Key.optional(
            "not",
            new ExclusionsType(new Section(CONDITIONS, Map.of("minProperties", 1))),
            "nothing",
            "Matches of which none may hold");

    static final Section SECTION =
            new Section(Stream.concat(CONDITIONS.stream(), Stream.of(NOT)).toList());

    private MatchSpec() {}

    /** Refuses the key {@code prefix} of a policy on a route that matches only by a regular expression. */
    public static void refusePrefix(
            Values route, Key<Values> policy, Key<String> prefix, String instead, Reading reading) {
        Values match = route.of(RouteSpec.MATCH);
        Values section = route.of(policy);
        boolean noPrefix = match != null && match.says(PATH_REGEX) && !match.says(PATH) && !match.says(PATH_PREFIX);
        if (noPrefix && section != null && section.says(prefix)) {
            reading.refuse(
                    section.located(prefix).spot(),
                    "prefix on a route with path-regex, which matches no prefix (expected: " + instead + ")");
        }
    }

    private static <T> ListType<T> oneOrMore(String items, ValueType<T> item, int max) {
        return new ListType<>(items, item, 1, max, true);
    }

    private static ListType<String> pathTexts(String expected, String form) {
        return oneOrMore("texts", Scalars.text(expected, MAX_PATH_LENGTH, form, text -> text), MAX_ITEMS);
    }

    static MatchConfig build(Values match, PathForm form) {
        return match.built(MatchConfig.class, form, () -> create(match, form));
    }

    private static MatchConfig create(Values match, PathForm form) {
        List<String> hosts = values(match, HOST);
        boolean ignoreCase = match.of(IGNORE_CASE);
        return new MatchConfig(
                hosts.contains("*") ? List.of() : hosts,
                values(match, HOST_REGEX),
                values(match, PATH),
                values(match, PATH_PREFIX),
                values(match, PATH_SUFFIX),
                map(match, PATH_REGEX, regex -> ignoreCase ? RegexType.ignoringCase(regex) : regex),
                ignoreCase,
                form,
                List.copyOf(new TreeSet<>(values(match, METHOD))),
                Objects.requireNonNullElse(match.of(HEADERS), List.of()),
                Objects.requireNonNullElse(match.of(QUERY), List.of()),
                Objects.requireNonNullElse(match.of(RAW), List.of()),
                match.says(FILE_EXISTS) ? match.of(FILE_EXISTS).path().toAbsolutePath() : null,
                match.of(SCHEME),
                values(match, SOURCE),
                map(match, NOT, other -> WildcardPaths.resolveAll(build(other, form))));
    }

    private static <T> List<T> values(Values match, Key<List<Located<T>>> key) {
        return map(match, key, value -> value);
    }

    private static <T, R> List<R> map(Values match, Key<List<Located<T>>> key, Function<T, R> convert) {
        List<R> values = new ArrayList<>();
        match.items(key).forEach(item -> values.add(convert.apply(item.value())));
        return List.copyOf(values);
    }

    /** Whether no part of a match was refused, so that it can be built. */
    static boolean isReadable(@Nullable Values match) {
        return match != null
                && SECTION.keys().stream().noneMatch(key -> match.says(key) && isRefused(match.of(key)))
                && values(match, NOT).stream().allMatch(MatchSpec::isReadable);
    }

    private static boolean isRefused(@Nullable Object value) {
        return value == null
                || (value instanceof List<?> items
                        && items.stream()
                                .anyMatch(item -> item instanceof Located<?> located && located.value() == null));
    }

    /** How many entries of the route table a match takes: one for each host, in the default order with each path. */
    static int entries(@Nullable Values match, @Nullable RouteOrder order) {
        if (match != null && order == RouteOrder.FILE) {
            return Math.max(1, match.items(HOST).size());
        }
        return match == null
                ? 1
                : Math.max(1, match.items(HOST).size())
                        * Math.max(
                                1,
                                match.items(PATH).size()
                                        + match.items(PATH_REGEX).size());
    }

    private static String host(String text) throws Refused {
        if (text.startsWith("[") && IpLiteral.parseOrNull(text.substring(1, text.length() - 1)) == null) {
            throw new Refused("not an IPv6 address", HOST_EXPECTED);
        }
        return (text.endsWith(".") ? text.substring(0, text.length() - 1) : text).toLowerCase(Locale.ROOT);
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
