package io.millrace.proxy.feature.policy.rewrite;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.value.ValueTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The policy {@code rewrite}. It has a prefix, or a regular expression with a replacement, or neither.
 *
 * @param responses whether URLs and cookies in responses are mapped back
 */
@NullMarked
record RewriteConfig(
        @Nullable String prefix,
        @Nullable Pattern regex,
        @Nullable Replacement to,
        @Nullable ValueTemplate host,
        boolean responses)
        implements PolicyConfig {

    private static final Pattern LITERAL_START = Pattern.compile("/(?:[\\w/~-]|\\\\[./-])*");

    /** The text that replaces a match: a literal, then pairs of a group's number or name and a literal. */
    public record Replacement(String text, List<String> literals, List<String> groups) {}

    /** The number of a group that a replacement refers to, or -1 if the pattern has none such. */
    public static int group(Pattern regex, String reference) {
        if (!reference.matches("[0-9]{1,3}")) {
            return regex.namedGroups().getOrDefault(reference, -1);
        }
        int number = Integer.parseInt(reference);
        return number <= regex.groupCount() ? number : -1;
    }

    @Override
    public boolean replacesPrefix() {
        return prefix != null;
    }

    /** An expression counts as a change of the prefix, from its first literal path to the start of the replacement. */
    @Override
    public List<String> pathsBefore(String path, MatchConfig route) {
        List<String> matched = new ArrayList<>(route.pathPrefixes());
        route.paths().forEach(each -> matched.add(each.substring(each.indexOf('/'))));
        if (prefix != null) {
            return withPrefixes(path, prefix, matched.isEmpty() ? List.of("/") : matched);
        }
        if (regex == null || to == null) {
            return List.of(path);
        }
        Matcher literal = LITERAL_START.matcher(regex.pattern());
        if (literal.find()) {
            matched.add(literal.group().replace("\\", ""));
        }
        List<String> before =
                withPrefixes(path, to.literals().get(0), matched.isEmpty() ? List.of("/") : matched).stream()
                        .filter(each -> regex.matcher(each).find())
                        .toList();
        boolean alsoUnchanged = before.isEmpty()
                || (route.pathText().isEmpty() && !regex.matcher(path).find());
        return alsoUnchanged ? Stream.concat(before.stream(), Stream.of(path)).toList() : before;
    }

    /** A path outside {@code replacement} stays, because only a route without this rewrite can lead to it. */
    private static List<String> withPrefixes(String path, String replacement, List<String> prefixes) {
        String directory = replacement.replaceFirst("/$", "");
        return path.startsWith(directory + "/")
                ? prefixes.stream()
                        .map(each -> each.replaceFirst("/$", "") + path.substring(directory.length()))
                        .distinct()
                        .toList()
                : List.of(path);
    }

    @Override
    public String sample() {
        return regex == null ? "rewrite: { prefix: /v2 }" : "rewrite: { regex: '^/(.*)', to: /v2/$1 }";
    }

    @Override
    public String describe() {
        StringJoiner parts = new StringJoiner(", ", "rewrite: ", "");
        if (prefix != null) {
            parts.add("prefix to " + prefix);
        }
        if (regex != null && to != null) {
            parts.add(regex.pattern() + " to " + to.text());
        }
        if (host != null) {
            parts.add("host to " + host.text());
        }
        if (responses) {
            parts.add("responses mapped back");
        }
        return parts.toString();
    }
}
