package io.millrace.proxy.feature.importer.nginx;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.importer.nginx.NginxText.Group;
import io.millrace.proxy.feature.importer.nginx.NginxText.Rest;
import io.millrace.proxy.feature.importer.nginx.RequestCheck.Subject;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import io.millrace.proxy.feature.importer.nginx.TextPattern.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns a test of one of nginx's values into conditions on the client's request. */
@NullMarked
final class TextTests {

    /** Either a condition, or a result that is the same for all requests, or neither if a route cannot decide. */
    private record Translated(
            @Nullable RequestCheck check, @Nullable Boolean result) {
        static final Translated UNKNOWN = new Translated(null, null);

        static Translated of(boolean result) {
            return new Translated(null, result);
        }

        static Translated of(Subject subject, String name, TextPattern pattern) {
            return pattern.values().isEmpty()
                    ? of(false)
                    : new Translated(new RequestCheck(subject, name, pattern), null);
        }
    }

    private static final List<String> METHODS = List.of(
            "GET",
            "HEAD",
            "POST",
            "PUT",
            "DELETE",
            "OPTIONS",
            "PATCH",
            "TRACE",
            "PROPFIND",
            "PROPPATCH",
            "MKCOL",
            "MKCALENDAR",
            "REPORT",
            "SEARCH",
            "QUERY",
            "PURGE",
            "LINK",
            "UNLINK",
            "COPY",
            "MOVE",
            "LOCK",
            "UNLOCK");

    /** Stands for $request_uri in a test that needs none of its groups. No source can spell this name. */
    private static final String RAW_TARGET = "raw target";

    private static final String ENDS_AT_SEGMENT = "[^$]*\\((?:\\?:)?(?:/\\|\\$|\\$\\|/)\\)";

    private TextTests() {}

    /** The text that an {@code if} or a {@code map} tests. A route can take groups only from the decoded path. */
    static NginxText subject(RequestFlow flow, NginxText text, Directive block) {
        if (text.variable().equals("args")
                && (flow.dropsQuery != null || !flow.bindings.query().parts().isEmpty())) {
            // A route sees only the client's query. A map or another variable may hold it from before the change.
            boolean isCurrent = block.name().equals("if")
                    && NginxConditions.words(block).get(0).matches("\\$(?:args|query_string)");
            return isCurrent && flow.dropsQuery != null ? flow.bindings.query() : NginxText.UNKNOWN;
        }
        return text.equals(NginxUri.REQUEST_URI) && !block.children().isEmpty() && !usesGroups(block)
                ? NginxText.of(new NginxText.Variable(RAW_TARGET))
                : text;
    }

    private static boolean usesGroups(Directive directive) {
        return directive.args().stream().anyMatch(arg -> arg.matches("(?s).*(?:\\$\\{?[1-9]|\\(\\?P?<\\w).*"))
                || directive.children().stream()
                        .filter(each -> !each.name().equals("rewrite"))
                        .anyMatch(TextTests::usesGroups);
    }

    /** Splits a flow by whether the text has all of {@code must} and none of {@code mustNot}. */
    static Split split(RequestFlow flow, NginxText text, List<TextPattern> must, List<TextPattern> mustNot) {
        Split split = new Split();
        List<RequestCheck> wanted = new ArrayList<>();
        List<RequestCheck> unwanted = new ArrayList<>();
        boolean unknown = false;
        for (int i = 0; i < must.size() + mustNot.size(); i++) {
            boolean isWanted = i < must.size();
            Translated test = translate(text, isWanted ? must.get(i) : mustNot.get(i - must.size()));
            if (test.check() != null) {
                (isWanted ? wanted : unwanted).add(test.check());
            } else if (test.result() == null) {
                unknown = true;
            } else if (test.result() != isWanted) {
                split.no().add(flow);
                return split;
            }
        }
        if (!unknown) {
            return flow.split(wanted, unwanted);
        }
        split.unknown().add(flow);
        return split;
    }

    static Split split(RequestFlow flow, NginxText text, TextPattern pattern, Directive directive) {
        TextPattern exception = pattern.exception();
        return exception == null
                ? splitByOne(flow, text, pattern, directive)
                : splitByOne(flow, text, exception, directive)
                        .negated()
                        .and(each -> splitByOne(each, text, pattern, directive));
    }

    private static Split splitByOne(RequestFlow flow, NginxText text, TextPattern pattern, Directive directive) {
        JoinedText joined = JoinedText.of(text);
        Split parts = joined == null ? null : joined.split(flow, pattern, directive);
        if (parts != null) {
            return parts;
        }
        if (!text.variable().matches("(?:http|arg|cookie)_.+") || !pattern.accepts("")) {
            return InexactTest.split(flow, text, pattern, directive);
        }
        // A missing header or parameter is "" to nginx, and fails every test of a route.
        Split present = InexactTest.split(flow, text, TextPattern.NOT_EMPTY, directive);
        Split split = new Split(present.no(), new ArrayList<>(), present.unknown());
        for (RequestFlow each : present.yes()) {
            if (pattern.values().equals(List.of("")) || pattern.values().equals(List.of("^$"))) {
                split.no().add(each);
            } else {
                split.add(InexactTest.split(each, text, pattern, directive));
            }
        }
        return split;
    }

    /** Binds $1 and so on, and the named groups, after the expression has matched the text. */
    static void capture(RequestFlow flow, NginxText text, TextPattern matched) {
        Pattern regex = matched.compiled();
        if (regex == null) {
            return;
        }
        TextPattern pattern = anchoredIfKnown(flow, text, matched);
        for (int number = 1; number <= 9; number++) {
            flow.bind(
                    Integer.toString(number),
                    number > regex.groupCount() ? NginxText.EMPTY : group(text, pattern, number));
        }
        regex.namedGroups().forEach((name, number) -> flow.bind(name, group(text, pattern, number)));
    }

    /** The leftmost match is at the start if the expression is known to match there. */
    private static TextPattern anchoredIfKnown(RequestFlow flow, NginxText text, TextPattern pattern) {
        TextPattern anchored = pattern.value().startsWith("/") ? TextPattern.regex("^" + pattern.value(), false) : null;
        Stream<String> starts = text.equals(NginxText.PATH)
                ? flow.requests().patterns(Subject.PATH).stream().map(TextPattern::head)
                : Stream.of(text.start());
        return anchored != null && starts.anyMatch(anchored::acceptsAllFrom) ? anchored : pattern;
    }

    private static NginxText group(NginxText text, TextPattern pattern, int number) {
        if (text.equals(NginxUri.REQUEST_URI)) {
            boolean hasQuery =
                    number == Objects.requireNonNull(pattern.compiled()).groupCount()
                            && pattern.value().matches(".*\\.[*+]\\)\\$?");
            return group(NginxText.PATH, pattern, number).plus(hasQuery ? NginxUri.QUERY : NginxText.EMPTY);
        }
        String constant = text.constant();
        if (constant != null) {
            Matcher match = Objects.requireNonNull(pattern.compiled()).matcher(constant);
            return NginxText.of(match.find() ? Objects.requireNonNullElse(match.group(number), "") : "");
        }
        String tail = Pcre.tail(pattern.value());
        if (number == 1 && tail.matches("\\([\\w-]+\\)(?![?*+{]).*") && Pcre.isAnchored(pattern.value())) {
            return NginxText.of(tail.substring(1, tail.indexOf(')')));
        }
        boolean isAnchored = Pcre.isAnchored(pattern.value()) && !Pcre.ignoresCase(pattern.value());
        if (tail.matches("\\((?:\\?P<\\w+>)?" + (isAnchored ? "/?" : "") + "\\.[*+]\\)\\$?")) {
            return text.after(pattern.head());
        }
        TextPattern original = text.replacedPrefix() == null ? null : onClientPath(text, pattern);
        PathTail rewritten = original == null ? PathTail.of(text) : null;
        original = rewritten == null ? original : rewritten.onClientPath(pattern);
        return original == null
                ? NginxText.UNKNOWN
                : NginxText.of(new Group(original.value(), number + (rewritten == null ? 0 : rewritten.groups())));
    }

    private static Translated translate(NginxText text, TextPattern pattern) {
        String constant = text.constant();
        if (constant != null) {
            return EnvTemplates.occursIn(constant) ? Translated.UNKNOWN : Translated.of(pattern.accepts(constant));
        }
        if (pattern.values().stream()
                        .anyMatch(value -> !value.matches("[ -~]{0,1024}") && text.replacedPrefix() == null)
                || pattern.values().stream().anyMatch(EnvTemplates::occursIn)) {
            return Translated.UNKNOWN;
        }
        if (!text.variable().isEmpty()) {
            return onVariable(text.variable(), pattern);
        }
        if (pattern.acceptsAllFrom(text.start()) || pattern.suffixes().stream().anyMatch(text.end()::endsWith)) {
            return Translated.of(true);
        }
        // The client's path starts with a slash, so a match that ends with a segment of the text before it holds.
        boolean endsAtSegment = pattern.kind() == Kind.REGEX && pattern.value().matches(ENDS_AT_SEGMENT);
        if (endsAtSegment
                && text.start().endsWith(".php")
                && "".equals(text.replacedPrefix())
                && pattern.accepts(text.start())) {
            return Translated.of(true);
        }
        if (pattern.kind() != Kind.NAMES && pattern.rejectsAll(text.start(), text.end())) {
            return Translated.of(false);
        }
        TextPattern original = text.replacedPrefix() == null ? null : onClientPath(text, pattern.simplified());
        if (original == null
                && text.replacedPrefix() != null
                && !pattern.suffixes().isEmpty()) {
            original = pattern;
        }
        PathTail tail = original == null ? PathTail.of(text) : null;
        if (tail != null) {
            if (pattern.acceptsAllFrom(tail.start()) || pattern.rejectsAll(tail.start(), "")) {
                return Translated.of(pattern.acceptsAllFrom(tail.start()));
            }
            original = !pattern.suffixes().isEmpty()
                            && tail.start().endsWith("/")
                            && tail.before().endsWith("/")
                    ? pattern
                    : tail.onClientPath(pattern.simplified());
        }
        return original == null ? Translated.UNKNOWN : onPath(original);
    }

    private static Translated onPath(TextPattern pattern) {
        List<String> paths = pattern.values().stream()
                .filter(path -> path.matches("/(?!.*/\\.\\.?(?:/|$)).*"))
                .toList();
        return Translated.of(
                Subject.PATH,
                "",
                pattern.kind() == Kind.EQUALS ? TextPattern.oneOf(paths, pattern.ignoreCase()) : pattern);
    }

    /** The pattern for the client's path, given one for that path with another prefix; null if there is none. */
    private static @Nullable TextPattern onClientPath(NginxText text, TextPattern pattern) {
        String old = ((Rest) text.afterStart().get(0)).prefix();
        String now = text.start();
        if (old.equals(now)) {
            return pattern.kind() == Kind.NAMES ? null : pattern;
        }
        if (pattern.kind() == Kind.EQUALS) {
            return TextPattern.oneOf(
                    pattern.values().stream()
                            .filter(value -> value.startsWith(now))
                            .map(value -> old + value.substring(now.length()))
                            .toList(),
                    pattern.ignoreCase());
        }
        if (pattern.head().isEmpty() || !pattern.head().startsWith(now)) {
            return null;
        }
        String head = old + pattern.head().substring(now.length());
        return pattern.kind() == Kind.PREFIX
                ? TextPattern.prefix(head)
                : TextPattern.regex("^" + Pcre.quote(head) + Pcre.tail(pattern.value()), false);
    }

    private static Translated onVariable(String variable, TextPattern pattern) {
        String name = variable.substring(variable.indexOf('_') + 1);
        if (variable.equals("host")) {
            return onHost(pattern);
        }
        if (pattern.kind() == Kind.NAMES) {
            return Translated.UNKNOWN;
        }
        if (variable.startsWith("http_")) {
            return Translated.of(Subject.HEADER, NginxVariables.headerName(name), pattern);
        }
        if (variable.startsWith("arg_")) {
            return Translated.of(Subject.QUERY, name, pattern);
        }
        if (variable.startsWith("cookie_")) {
            return onCookie(name, pattern);
        }
        return switch (variable) {
            case "request_method" -> onMethod(pattern);
            case "args" -> Translated.of(Subject.RAW, "query", pattern);
            case RAW_TARGET -> Translated.of(Subject.RAW, "target", pattern);
            case "request_uri" ->
                pattern.values().stream()
                                .anyMatch(value -> value.matches(
                                        pattern.kind() == Kind.REGEX
                                                ? ".*(?:\\\\\\?|\\[\\^?\\?|[=&%]|//).*"
                                                : ".*[?%].*"))
                        ? Translated.UNKNOWN
                        : onPath(pattern.simplified());
            case "ssl_protocol" -> pattern.equals(TextPattern.equalTo("")) ? Translated.of(false) : Translated.UNKNOWN;
            case "remote_addr" ->
                pattern.kind() == Kind.EQUALS
                                && pattern.values().stream().allMatch(it -> IpLiteral.parseOrNull(it) != null)
                        ? new Translated(RequestCheck.source(pattern.values()), null)
                        : Translated.UNKNOWN;
            default -> Translated.UNKNOWN;
        };
    }

    /** A route lists its methods, so an expression must be a list of names. */
    private static Translated onMethod(TextPattern pattern) {
        String names = String.join("|", pattern.values()).replaceAll("\\(\\?(?:i\\)|:)|[\\^$()]", "");
        if (pattern.kind() == Kind.REGEX && !names.matches("[\\w|-]*")) {
            return Translated.UNKNOWN;
        }
        List<String> methods = Stream.concat(
                        METHODS.stream(),
                        Arrays.stream(names.toUpperCase(Locale.ROOT).split("[^A-Z_-]+")))
                .filter(method -> !method.isEmpty() && pattern.accepts(method))
                .distinct()
                .toList();
        return Translated.of(Subject.METHOD, "", TextPattern.oneOf(methods, false));
    }

    private static Translated onHost(TextPattern pattern) {
        if (pattern.kind() == Kind.REGEX) {
            return Translated.of(Subject.HOST, "", pattern);
        }
        return Translated.of(
                Subject.HOST,
                "",
                TextPattern.names(pattern.values().stream()
                        .map(name -> pattern.ignoreCase() ? name.toLowerCase(Locale.ROOT) : name)
                        .filter(name -> name.matches(ServerNameOrder.NAME_FORM))
                        .toList()));
    }

    private static Translated onCookie(String name, TextPattern pattern) {
        String value = pattern.equals(TextPattern.NOT_EMPTY)
                ? "[^; ]"
                : pattern.equals(TextPattern.TRUE) ? "([^0; ]|0[^;])" : null;
        if (pattern.kind() == Kind.EQUALS) {
            value = pattern.values().stream()
                    .map(Pcre::quote)
                    .collect(Collectors.joining("|", pattern.ignoreCase() ? "(?i:" : "(", ")(;|$)"));
        }
        TextPattern header =
                value == null ? null : TextPattern.regex("(^|[;,] *)(?i:" + name + ") *= *" + value, false);
        return header == null ? Translated.UNKNOWN : Translated.of(Subject.HEADER, "Cookie", header);
    }
}
