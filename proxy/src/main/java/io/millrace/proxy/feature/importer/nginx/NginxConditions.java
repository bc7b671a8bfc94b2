package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The conditions of {@code if}. */
@NullMarked
final class NginxConditions {

    private NginxConditions() {}

    /** The words between the parentheses. */
    static List<String> words(Directive condition) {
        List<String> words = new ArrayList<>(condition.args());
        if (words.isEmpty()) {
            return words;
        }
        int last = words.size() - 1;
        words.set(last, words.get(last).replaceFirst("\\)$", ""));
        words.set(0, words.get(0).replaceFirst("^\\(", ""));
        if (words.get(last).isEmpty()) {
            words.remove(last);
        }
        if (!words.isEmpty() && words.get(0).isEmpty()) {
            words.remove(0);
        }
        return words;
    }

    /** Whether the block runs when the requested file is missing, like the end of {@code try_files}. */
    static boolean testsMissingFile(Directive condition) {
        return String.join(" ", words(condition)).matches("!-[fe] \\$(?:request_filename|document_root\\$uri)");
    }

    static Split split(RequestFlow flow, Directive condition, NginxContext context) {
        NginxVariables variables = context.variables();
        List<String> words = words(condition);
        Split split = new Split();
        if (words.size() == 2 && words.get(0).matches("-[fdex]") && !isSwitch(condition)) {
            context.out().differs(condition, "a route can test only for a fixed file, so the block never applies");
            split.no().add(flow);
        } else if (words.size() == 2 && words.get(0).matches("!?-[fe]")) {
            variables.resolve(flow, words.get(1)).forEach(name -> split.add(FileTests.split(name.flow(), name.text())));
            return words.get(0).startsWith("!") ? split.negated() : split;
        } else if (words.size() == 1 || (words.size() == 3 && words.get(1).matches("!?(?:=|~\\*?)|!="))) {

            for (Valued subject : variables.resolve(flow, words.get(0))) {
                split.add(test(
                        new Valued(subject.flow(), TextTests.subject(subject.flow(), subject.text(), condition)),
                        words,
                        condition,
                        variables));
            }

        } else {
            split.unknown().add(flow);
        }
        return words.size() == 3 && words.get(1).startsWith("!") ? split.negated() : split;
    }

    private static Split test(Valued subject, List<String> words, Directive condition, NginxVariables variables) {
        RequestFlow flow = subject.flow();
        TextPattern pattern = TextPattern.TRUE;
        if (words.size() == 3 && words.get(1).endsWith("=")) {
            String value = variables.constant(flow, words.get(2));
            pattern = value == null ? null : TextPattern.equalTo(value);
        } else if (words.size() == 3) {
            // The start of the query is the end of the path.
            String regex = subject.text().equals(NginxUri.REQUEST_URI)
                    ? words.get(2).replaceFirst("\\((?:\\?:)?(?:\\\\\\?\\|\\$|\\$\\|\\\\\\?)\\)$", "\\$")
                    : words.get(2);
            pattern = TextPattern.withLookahead(regex, words.get(1).endsWith("*"));
        }
        if (pattern == null) {
            return new Split(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(List.of(flow)));
        }

        if (subject.text().variable().equals("host")
                && words.size() == 3
                && words.get(1).startsWith("~")
                && pattern.exception() == null
                && usesGroup(condition)) {
            return byName(flow, pattern, condition);
        }
        Split split = TextTests.split(flow, subject.text(), pattern, condition);
        for (RequestFlow each : split.yes()) {
            noteInexactTest(each, subject.text(), condition);
            if (words.size() == 3) {
                TextTests.capture(each, subject.text(), pattern);
            }
        }
        return split;
    }

    private static boolean usesGroup(Directive condition) {
        return condition.children().stream()
                        .anyMatch(each -> each.name().matches("return|rewrite|set")
                                && each.arg(1).contains("$1"))
                && condition.children().stream()
                        .noneMatch(each ->
                                each.name().equals("rewrite") && each.arg(0).contains("("))
                && !denies(condition);
    }

    /** A group of the host is known for each name of the server, as in the redirect from www. */
    private static Split byName(RequestFlow flow, TextPattern pattern, Directive condition) {
        Split split = new Split();
        List<RequestFlow> rest = List.of(flow);
        for (String name : ServerNameOrder.names(flow.server.scope())) {
            if (name.matches("[\\w.-]+") && pattern.accepts(name)) {
                Split one = new Split();
                rest.forEach(each ->
                        one.add(each.split(RequestCheck.of(RequestCheck.Subject.HOST, TextPattern.equalTo(name)))));
                for (RequestFlow each : one.yes()) {
                    TextTests.capture(each, NginxText.of(name), pattern);
                    each.differs(condition, "applies only to the names in server_name");
                    split.yes().add(each);
                }
                rest = one.no();
            }
        }
        (split.yes().isEmpty() ? split.unknown() : split.no()).addAll(rest);
        return split;
    }

    static void noteInexactTest(RequestFlow flow, NginxText subject, Directive directive) {
        if (subject.variable().equals("request_uri")) {
            flow.differs(directive, "tests the decoded path, without the query");
        } else if (subject.variable().startsWith("arg_")) {
            flow.differs(directive, "tests the decoded value, and the parameter's name must have the same case");
        }
    }

    /** Whether the file that a block tests for may close the site, as a maintenance page does. */
    private static boolean isSwitch(Directive condition) {
        return !condition.children("return").isEmpty()
                || !condition.children("set").isEmpty()
                || !words(condition).get(1).matches(".*\\$\\{?\\w*(?:uri|request_filename).*");
    }

    private static boolean denies(Directive condition) {
        return condition.children("return").stream()
                .anyMatch(each -> each.arg(0).matches("[45].."));
    }
}
