package io.millrace.proxy.config.spec;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.TextPart;
import io.millrace.proxy.config.policy.ValueMatch;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.FieldsType;
import io.millrace.proxy.config.value.RegexType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** The conditions of a route on headers or query parameters, one key for each name. The result is sorted by name. */
@NullMarked
record ValueMatchesType(ScalarType<String> name, boolean ignoreCase) implements ValueType<List<ValueMatch>> {
    private static final int MAX_NAMES = 16;
    private static final int MAX_VALUES = 1000;
    private static final int MAX_VALUE_LENGTH = 1024;
    private static final String VALUE_EXPECTED = "text of at most " + MAX_VALUE_LENGTH + " characters on one line";

    /** A value may be a shared secret, so messages do not quote it. */
    private static final ScalarType<String> VALUE = new ScalarType<>(
            VALUE_EXPECTED, FieldsType.value().tags(), Map.of("type", List.of("string", "number", "boolean")), text -> {
                if (text.length() > MAX_VALUE_LENGTH || text.chars().anyMatch(Character::isISOControl)) {
                    throw Refused.unseen("not valid", VALUE_EXPECTED);
                }
                return text;
            });

    private static final ListType<String> VALUES = new ListType<>("values", VALUE, 1, MAX_VALUES, true);
    private static final Key<Pattern> REGEX = Key.optional(
            "regex", RegexType.of("a regular expression such as ^curl/"), "none", "Searched for in the value");
    private static final Key<Boolean> PRESENT =
            Key.optional("present", Scalars.bool(), "none", "Whether the request must have it, with any value");
    private static final Key<Boolean> IGNORE_CASE =
            Key.withDefault("ignore-case", Scalars.bool(), "false", "Whether the case of letters is ignored");
    private static final Key<Boolean> ITEMS =
            Key.withDefault("items", Scalars.bool(), "false", "Whether each comma-separated item is tested by itself");
    private static final Key<List<Located<String>>> EQUALS = Key.optional("equals", VALUES, "none", "The whole value");
    private static final Key<List<Located<String>>> PREFIX = Key.optional("prefix", VALUES, "none", "Its start");
    private static final Key<List<Located<String>>> SUFFIX = Key.optional("suffix", VALUES, "none", "Its end");
    private static final Key<List<Located<String>>> CONTAINS = Key.optional("contains", VALUES, "none", "Any part");
    private static final Map<TextPart, Key<List<Located<String>>>> PARTS =
            Map.of(TextPart.WHOLE, EQUALS, TextPart.START, PREFIX, TextPart.END, SUFFIX, TextPart.ANY, CONTAINS);
    private static final String TESTS = "equals, prefix, suffix, contains, regex or present";
    private static final Section TEST = new Section(
            List.of(EQUALS, PREFIX, SUFFIX, CONTAINS, REGEX, PRESENT, IGNORE_CASE, ITEMS),
            Map.of("minProperties", 1, "maxProperties", 3));

    @Override
    public @Nullable List<ValueMatch> read(Node node, String path, Reading reading) {
        if (!NodeKind.mapping(node)) {
            reading.refuse(Spot.of(node, path), NodeKind.wrong(node, expected()));
            return null;
        }
        List<NodeTuple> entries = ((MappingNode) node).getValue();
        if (entries.isEmpty() || entries.size() > MAX_NAMES) {
            reading.refuse(Spot.of(node, path), entries.size() + " names (expected: " + expected() + ")");
            return null;
        }
        List<Located<ValueMatch>> matches = new ArrayList<>();
        for (NodeTuple entry : entries) {
            Node key = entry.getKeyNode();
            String text = reading.tryVisit(key, path) ? name.read(key, path, reading) : null;
            ValueMatch match = text == null ? null : match(text, entry.getValueNode(), path + "." + text, reading);
            matches.add(new Located<>(match, Spot.of(key, path)));
        }
        CrossChecks.refuseRepeated("name", CrossChecks.present(matches), ValueMatch::name, reading);
        return CrossChecks.present(matches).size() < entries.size()
                ? null
                : matches.stream()
                        .map(Located::value)
                        .sorted(Comparator.comparing(ValueMatch::name))
                        .toList();
    }

    private @Nullable ValueMatch match(String written, Node node, String path, Reading reading) {
        String key = ignoreCase ? written.toLowerCase(Locale.ROOT) : written;
        if (NodeKind.mapping(node)) {
            return test(key, (MappingNode) node, path, reading);
        }
        reading.hide(node);
        return ofValues(key, VALUES.read(node, path, reading), TextPart.WHOLE, false, false);
    }

    private static @Nullable ValueMatch test(String name, MappingNode node, String path, Reading reading) {
        for (NodeTuple entry : node.getValue()) {
            if (entry.getKeyNode() instanceof ScalarNode key
                    && PARTS.values().stream().anyMatch(part -> part.name().equals(key.getValue()))) {
                reading.hide(entry.getValueNode());
            }
        }
        Values test = TEST.read(node, path, reading);
        if (node.getValue().size()
                != 1 + Stream.of(IGNORE_CASE, ITEMS).filter(test::says).count()) {
            reading.refuse(Spot.of(node, path), "not one condition (expected: one of " + TESTS + ")");
            return null;
        }
        boolean anyCase = Boolean.TRUE.equals(test.of(IGNORE_CASE));
        boolean items = Boolean.TRUE.equals(test.of(ITEMS));
        for (Map.Entry<TextPart, Key<List<Located<String>>>> part : PARTS.entrySet()) {
            if (test.says(part.getValue())) {
                return ofValues(name, test.of(part.getValue()), part.getKey(), anyCase, items);
            }
        }
        Pattern regex = test.of(REGEX);
        if (regex != null) {
            Pattern effective = anyCase ? RegexType.ignoringCase(regex) : regex;
            return new ValueMatch(name, List.of(), TextPart.WHOLE, false, items, effective, true);
        }
        Boolean present = test.of(PRESENT);
        return present == null ? null : new ValueMatch(name, List.of(), TextPart.WHOLE, false, false, null, present);
    }

    private static @Nullable ValueMatch ofValues(
            String name, @Nullable List<Located<String>> values, TextPart part, boolean anyCase, boolean items) {
        return values == null || CrossChecks.present(values).size() < values.size()
                ? null
                : new ValueMatch(
                        name, values.stream().map(Located::value).sorted().toList(), part, anyCase, items, null, true);
    }

    @Override
    public String expected() {
        return "1.." + MAX_NAMES + " names, each with a value, a list of values, or a mapping with one of " + TESTS
                + ", and optionally ignore-case and items";
    }

    @Override
    public Map<String, Object> schema() {
        return Map.of(
                "type",
                "object",
                "minProperties",
                1,
                "maxProperties",
                MAX_NAMES,
                "propertyNames",
                name.schema(),
                "additionalProperties",
                ConfigSchema.anyOf(VALUES.schema(), TEST.schema()));
    }
}
