package io.millrace.proxy.feature.policy.headers;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.millrace.proxy.traffic.policy.Escaping;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Template;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The {@code replace} rules for one header. Only a message with that header allocates. Immutable. */
@NullMarked
final class ValueReplacer {

    /** Rules that repeat a group multiply the length. */
    private static final int MAX_VALUE = 64 * 1024;

    private record Piece(Template text, int group) {}

    private record Rule(Pattern regex, List<Piece> to) {}

    private final HeaderName name;
    private final List<Rule> rules;

    ValueReplacer(HeaderName name, List<Replacement> replacements, String listener) {
        this.name = name;
        this.rules = replacements.stream().map(each -> rule(each, listener)).toList();
    }

    private static Rule rule(Replacement config, String listener) {
        return new Rule(
                config.regex(),
                config.to().stream()
                        .map(piece -> new Piece(Template.of(piece.text(), listener, Escaping.NONE), piece.group()))
                        .toList());
    }

    void apply(Request request, Head head) {
        if (name.kind() == FieldName.HOST && head instanceof RequestHead forwarded) {
            replaceHost(request, forwarded);
            return;
        }
        // A changed line moves to the end, so the later ones follow it to keep their order.
        boolean moved = false;
        for (int field = 0, count = head.fieldCount(); field < count; field++) {
            if (!head.dropped(field) && name.matches(head, field)) {
                String old = head.value(field);
                String value = head.isOvergrown() ? "" : replaced(old, request);
                moved |= !value.equals(old);
                if (moved) {
                    head.replace(field, name, value);
                }
            }
        }
    }

    private void replaceHost(Request request, RequestHead head) {
        int start = head.forwardedAuthorityStart();
        String old = new String(head.bytes(), start, head.forwardedAuthorityEnd() - start, StandardCharsets.ISO_8859_1);
        String host = replaced(old, request);
        if (!host.isEmpty() && !host.equals(old)) {
            head.rewriteHost(host.getBytes(StandardCharsets.ISO_8859_1), host.length());
        }
    }

    /** The value after the first rule that matches; empty if it grows too long. */
    private String replaced(String value, Request request) {
        for (Rule rule : rules) {
            Matcher match = rule.regex().matcher(value);
            if (!match.find()) {
                continue;
            }
            StringBuilder result = new StringBuilder().append(value, 0, match.start());
            for (Piece piece : rule.to()) {
                result.append(piece.text().render(request));
                if (piece.group() != Replacement.NO_GROUP) {
                    result.append(Objects.requireNonNullElse(match.group(piece.group()), ""));
                }
                if (result.length() + value.length() - match.end() > MAX_VALUE) {
                    return "";
                }
            }
            return result.append(value, match.end(), value.length()).toString().trim();
        }
        return value;
    }
}
