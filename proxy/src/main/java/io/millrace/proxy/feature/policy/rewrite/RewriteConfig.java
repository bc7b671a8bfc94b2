package io.millrace.proxy.feature.policy.rewrite;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.value.ValueTemplate;
import java.util.List;
import java.util.StringJoiner;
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
