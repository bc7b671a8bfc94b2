package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Comparison;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Subject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The flags and patterns of an ACL, and the criteria that compare a part of the request with them.
 *
 * @param method as after -m, such as "beg"
 */
@NullMarked
record AclPatterns(String method, boolean ignoreCase, List<String> values) {

    /** Without the asterisk, which stands for any text on a protected route. */
    private static final String PLAIN_PATH = "[\\w.~!$&'()+,;=:@/-]*";

    private static final String PLAIN_HOST = "[\\w-]+(\\.[\\w-]+)*";

    /** Reads the words after the sample expression. */
    static AclPatterns parse(String defaultMethod, List<String> words, Directive line, HaproxyModel model) {
        String method = defaultMethod;
        boolean ignoreCase = false;
        List<String> values = new ArrayList<>();
        Deque<String> rest = new ArrayDeque<>(words);
        while (!rest.isEmpty() && rest.peek().startsWith("-")) {
            String flag = rest.pop();
            if (flag.equals("--")) {
                break;
            }
            switch (flag) {
                case "-i" -> ignoreCase = true;
                case "-n" -> {}
                case "-u" -> rest.poll();
                case "-m" -> method = String.valueOf(rest.poll());
                case "-f" -> values.addAll(model.entries(line, String.valueOf(rest.poll())));
                default -> throw Untranslatable.keyword("flag", flag);
            }
        }
        values.addAll(rest);
        if (values.stream().anyMatch(value -> !value.matches("[ -~]{0,1000}"))) {
            throw new Untranslatable(
                    "a pattern has an unset variable, is too long or is not ASCII; write the route by hand");
        }
        return method.equals("len") ? ofLength(String.join(" ", values)) : new AclPatterns(method, ignoreCase, values);
    }

    private static AclPatterns ofLength(String comparison) {
        if (!comparison.matches("(?!lt 0)((eq|[lg][et]) )?[0-9]{1,3}")) {
            throw new Untranslatable("a length can be compared with one number below 1000; see the listener's limits");
        }
        int length = Words.number(comparison.replaceFirst(".* ", ""));
        String count = switch (comparison.replaceFirst(" .*", "")) {
            case "lt" -> "0," + (length - 1);
            case "le" -> "0," + length;
            case "gt" -> (length + 1) + ",";
            case "ge" -> length + ",";
            default -> String.valueOf(length);
        };
        return new AclPatterns("reg", false, List.of("^.{" + count + "}$"));
    }

    /** The patterns for a sample in lower or upper case: others than such patterns can never match. */
    AclPatterns afterCaseChange(UnaryOperator<String> change) {
        return new AclPatterns(
                method,
                true,
                values.stream()
                        .filter(value -> ignoreCase || method.equals("reg") || value.equals(change.apply(value)))
                        .toList());
    }

    /** Compares a number, with operators such as "gt 5" and ranges such as "200:399". */
    boolean acceptsNumber(long number) {
        if (method.equals("found") || method.equals("bool")) {
            return method.equals("found") || number != 0;
        }
        String operator = "eq";
        for (String value : values) {
            if (value.matches("eq|ge|gt|le|lt")) {
                operator = value;
                continue;
            }
            String[] range = value.split("[:-]", 2);
            long low = range[0].isEmpty() ? 0 : Words.number(range[0]);
            long high = range.length == 1 ? low : range[1].isEmpty() ? Long.MAX_VALUE : Words.number(range[1]);
            boolean holds = switch (operator) {
                case "ge" -> number >= low;
                case "gt" -> number > low;
                case "le" -> number <= high;
                case "lt" -> number < high;
                default -> number >= low && number <= high;
            };
            if (holds) {
                return true;
            }
        }
        return false;
    }

    /** Compares a boolean sample, which HAProxy also takes as 0 or 1. */
    Condition onFlag(boolean flag) {
        return Condition.of((values.isEmpty() && !method.equals("found")) ? flag : acceptsNumber(flag ? 1 : 0));
    }

    /** Compares a constant, which is null if the sample is missing. */
    Condition onConstant(@Nullable String text) {
        if (text != null && method.matches("bool|int")) {
            return Condition.of(text.matches("[0-9]{1,9}") && acceptsNumber(Words.number(text)));
        }
        return Condition.of(text != null && criterion(Subject.HEADER, "").accepts(text));
    }

    Condition onPath() {
        Criterion test = criterion(Subject.PATH, "");
        if (test.comparison() == Comparison.PRESENT || (method.equals("beg") && values.contains("/"))) {
            return Condition.TRUE;
        }
        if (method.matches("str|beg")) {
            test = test.with(
                    values.stream().filter(path -> path.startsWith("/")).toList());
        }
        boolean plain = test.comparison() != Comparison.CONTAINS
                && test.values().stream()
                        .allMatch(path -> path.matches(PLAIN_PATH) && !path.matches(".*/\\.\\.?(/.*)?"));
        return split(plain ? test : asRegex(test));
    }

    /** For the SNI name, or the host without its port. */
    Condition onHostName() {
        Criterion test = criterion(Subject.HOST, "");
        if (method.equals("str") && values.stream().allMatch(name -> name.matches(PLAIN_HOST))) {
            return split(Criterion.of(Subject.HOST, "", Comparison.EQUALS, lowerCase(values)));
        }
        List<String> expressions = switch (method) {
            case "found" -> List.of(".");
            case "dom" ->
                lowerCase(values).stream()
                        .map(name -> "(^|\\.)" + trimmed(name, ".") + "(\\.|$)")
                        .toList();
            case "reg" ->
                values.stream()
                        .map(regex -> regex.equals(Words.lower(regex)) ? regex : "(?i)" + regex)
                        .toList();
            default -> asRegex(test.with(lowerCase(test.values()))).values();
        };
        return split(Criterion.of(Subject.HOST, "", Comparison.REGEX, expressions));
    }

    /** With {@code byItem}, each of the comma-separated items of a line is compared. */
    Condition onHeader(String name, boolean byItem) {
        if (name.equalsIgnoreCase("Host")) {
            boolean isDomain = method.equals("dom")
                    && values.stream().allMatch(value -> value.matches("[\\w.-]*[a-zA-Z][\\w.-]*"));
            return isDomain && ignoreCase ? onHostName() : split(criterion(Subject.HEADER, "Host"));
        }
        return split(criterion(byItem && !method.equals("found") ? Subject.HEADER_ITEM : Subject.HEADER, name));
    }

    Condition onCookie(String name) {
        if (name.isEmpty()) {
            throw new Untranslatable("it takes any cookie; name one, or match the Cookie header with a regex");
        }
        String start = "(?:^|[;,])\\s*" + Words.quoted(name) + "\\s*=\\s*";
        Criterion test = criterion(Subject.HEADER, "Cookie");
        if (method.equals("found")) {
            return Condition.of(Criterion.of(Subject.HEADER, "Cookie", Comparison.REGEX, List.of(start + ".")));
        }
        if (!method.matches("str|beg|end|sub")) {
            throw new Untranslatable("this test of a cookie has no equivalent; match the Cookie header with a regex");
        }
        // A separator inside quotes does not end the value.
        String before = method.matches("end|sub") ? "[^;,]*(?:\".*)?" : "";
        String after = method.matches("str|end") ? "\\s*(?:[;,]|$)" : "";
        List<String> expressions = values.stream()
                .map(value -> start + before + Words.quoted(value) + after)
                .toList();
        return split(new Criterion(Subject.HEADER, "Cookie", Comparison.REGEX, expressions, test.ignoreCase(), false));
    }

    Condition onQuery(String name) {
        return split(criterion(Subject.QUERY, name));
    }

    Condition onTarget() {
        return split(criterion(Subject.RAW, "target"));
    }

    /** Without a question mark HAProxy has no sample, whereas a route sees an empty query. */
    Condition onWholeQuery() {
        Condition found = new AclPatterns("sub", false, List.of("?")).onTarget();
        Criterion test = criterion(Subject.RAW, "query");
        return method.equals("found") ? found : test.accepts("") ? found.and(split(test)) : split(test);
    }

    private Criterion criterion(Subject subject, String name) {
        Comparison comparison = switch (method) {
            case "str" -> Comparison.EQUALS;
            case "beg" -> Comparison.PREFIX;
            case "end" -> Comparison.SUFFIX;
            case "sub" -> Comparison.CONTAINS;
            case "found" -> Comparison.PRESENT;
            case "reg", "dir", "dom" -> Comparison.REGEX;
            default -> throw Untranslatable.keyword("matching method", method);
        };
        String delimiters = method.equals("dir") ? "/?" : "/?.:";
        List<String> patterns = values.stream()
                .map(value -> switch (method) {
                    case "reg" -> Criterion.checkedRegex(value);
                    case "dir", "dom" ->
                        "(?:^|[" + delimiters + "])" + trimmed(value, delimiters) + "(?:[" + delimiters + "]|$)";
                    default -> value;
                })
                .distinct()
                .toList();
        boolean present = comparison == Comparison.PRESENT;
        return new Criterion(subject, name, comparison, present ? List.of() : patterns, ignoreCase && !present, false);
    }

    /** The same test as an expression. */
    private static Criterion asRegex(Criterion test) {
        List<String> expressions = test.values().stream()
                .map(value -> switch (test.comparison()) {
                    case EQUALS -> "^" + Words.quoted(value) + "$";
                    case PREFIX -> "^" + Words.quoted(value);
                    case SUFFIX -> Words.quoted(value) + "$";
                    case REGEX -> value;
                    default -> Words.quoted(value);
                })
                .map(Criterion::checkedRegex)
                .toList();
        return new Criterion(test.subject(), test.name(), Comparison.REGEX, expressions, test.ignoreCase(), false);
    }

    /** Several alternatives if one key cannot hold all the values. */
    private static Condition split(Criterion test) {
        List<String> values = test.values();
        // Millrace expands variables in a value, but not in an expression.
        if (test.comparison() != Comparison.REGEX && values.stream().anyMatch(value -> value.contains("${"))) {
            return split(asRegex(test));
        }
        if (MatchWriter.fits(test)) {
            return Condition.of(test);
        }
        return split(test.with(values.subList(0, values.size() / 2)))
                .or(split(test.with(Words.from(values, values.size() / 2))));
    }

    private static String trimmed(String value, String delimiters) {
        return Words.quoted(value.replaceAll("^[" + delimiters + "]+|[" + delimiters + "]+$", ""));
    }

    private static List<String> lowerCase(List<String> names) {
        return names.stream().map(Words::lower).distinct().toList();
    }
}
