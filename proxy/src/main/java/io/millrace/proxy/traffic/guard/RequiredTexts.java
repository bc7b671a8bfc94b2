package io.millrace.proxy.traffic.guard;

import io.millrace.proxy.config.route.RegexTokens;
import io.millrace.proxy.traffic.route.RouteRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * A test that every path passes in which an expression is found: it has the expression's literal texts, in any case.
 *
 * <p>Why: RE2/J allocates for each search, and this test does not.
 */
@NullMarked
final class RequiredTexts {
    @SuppressWarnings("UnnecessaryLambda") // One instance, so that it can be left out of a sequence.
    private static final Predicate<RouteRequest> ANY = request -> true;

    private RequiredTexts() {}

    static Predicate<RouteRequest> of(String regex) {
        // An operator after flags or an empty quotation applies to what precedes them.
        return alternatives(new ArrayDeque<>(RegexTokens.of(regex).stream()
                .filter(token -> !RegexTokens.isFlags(token) && !token.equals("\\Q\\E"))
                .toList()));
    }

    /** Takes the tokens up to the end of the group. */
    private static Predicate<RouteRequest> alternatives(Deque<String> tokens) {
        List<List<Predicate<RouteRequest>>> alternatives = new ArrayList<>();
        do {
            alternatives.add(sequence(tokens));
        } while ("|".equals(tokens.poll()));
        return request -> {
            for (int i = 0; i < alternatives.size(); i++) {
                if (passesAll(alternatives.get(i), request)) {
                    return true;
                }
            }
            return false;
        };
    }

    private static boolean passesAll(List<Predicate<RouteRequest>> tests, RouteRequest request) {
        for (int i = 0; i < tests.size(); i++) {
            if (!tests.get(i).test(request)) {
                return false;
            }
        }
        return true;
    }

    private static List<Predicate<RouteRequest>> sequence(Deque<String> tokens) {
        List<Predicate<RouteRequest>> all = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        while (!tokens.isEmpty() && !"|".equals(tokens.peek()) && !")".equals(tokens.peek())) {
            String token = tokens.remove();
            Predicate<RouteRequest> group = RegexTokens.opensGroup(token) ? alternatives(tokens) : ANY;
            String literal = literal(token);
            boolean repeated = dropRepeats(tokens);
            if (!repeated && !literal.isEmpty()) {
                text.append(literal);
            } else {
                all.add(contains(text.toString()));
                all.add(repeated ? ANY : group);
                text.setLength(0);
            }
        }
        all.add(contains(text.toString()));
        all.removeIf(ANY::equals);
        return all;
    }

    private static boolean dropRepeats(Deque<String> tokens) {
        int before = tokens.size();
        while (!tokens.isEmpty() && ("?*+".contains(tokens.element()) || RegexTokens.isCount(tokens.element()))) {
            tokens.remove();
        }
        return tokens.size() < before;
    }

    /** The one character that the token matches, or nothing. */
    private static String literal(String token) {
        if (token.matches("\\\\\\p{Punct}|\\[[./]]")) {
            return token.substring(1, 2);
        }
        return token.length() == 1 && !"(.^$".contains(token) ? token : "";
    }

    private static Predicate<RouteRequest> contains(String text) {
        if (text.isEmpty()) {
            return ANY;
        }
        Glob glob = new Glob(List.of("", text, ""), true);
        return request -> glob.matches(request.path(), request.pathStart(), request.pathEnd());
    }
}
