package io.millrace.proxy.feature.policy.headers;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.config.value.RegexType;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** The key {@code replace} of header edits. */
@NullMarked
final class ReplaceSpec {

    private static final int MAX_RULES = 32;
    private static final int MAX_TEXT = 1024;

    private static final Key<String> NAME = Key.required("name", EditableHeaders.name(false), "The header");
    private static final Key<Pattern> REGEX = Key.required(
            "regex", RegexType.of("a regular expression such as ^http://inner/"), "Searched for in the value");

    private final ValueTemplate.Phase phase;
    private final Key<List<Replacement.Piece>> to;
    final Key<List<Located<Values>>> key;

    ReplaceSpec(ValueTemplate.Phase phase) {
        this.phase = phase;
        to = Key.required(
                "to",
                Scalars.text(
                        "one line of text", MAX_TEXT, "[^\\x00-\\x1f\\x7f]*", text -> Replacement.parse(text, phase)),
                "Replaces the first match. It takes variables; $0 to $9 are the groups, and $$ is the sign");
        key = Key.optional(
                "replace",
                ListType.of("rules", new Section(List.of(NAME, REGEX, to)), 0, MAX_RULES),
                "none",
                "Changes within values. Each header line gets the first rule that matches it");
    }

    /** The rules of one mapping of edits, by header. */
    Map<String, List<Replacement>> build(Values edits) {
        Map<String, List<Replacement>> rules = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (Located<Values> rule : edits.items(key)) {
            rules.computeIfAbsent(rule.value().of(NAME), first -> new ArrayList<>())
                    .add(new Replacement(rule.value().of(REGEX), rule.value().of(to)));
        }
        return rules;
    }

    void check(Values edits, Reading reading) {
        for (Located<Values> rule : CrossChecks.present(edits.items(key))) {
            String name = rule.value().of(NAME);
            Pattern regex = rule.value().of(REGEX);
            List<Replacement.Piece> pieces = rule.value().of(to);
            if (name == null || regex == null || pieces == null) {
                continue;
            }
            int highest =
                    pieces.stream().mapToInt(Replacement.Piece::group).max().orElseThrow();
            if (highest > regex.groupCount()) {
                reading.refuse(rule.spot(), "unknown group $" + highest + " (expected: a group of regex)");
            } else if (pieces.stream().anyMatch(piece -> piece.text().usesClaims())) {
                reading.refuse(rule.spot(), "a value that does not match could pass for the claim (expected: set)");
            } else if (phase == ValueTemplate.Phase.REQUEST
                    && !HeaderName.of(name).kind().isFromClient()) {
                // An edited copy of a client's header would pass for Millrace's own.

                reading.refuse(rule.spot(), "Millrace writes " + name + " itself (expected: set or remove)");
            }
        }
    }
}
