package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.Probe;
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
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.value.ProbeTypes;
import io.millrace.proxy.config.value.Secret;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** The keys of a health check's {@code steps}. Every value has one character for each byte. */
@NullMarked
final class CheckStepSpec {

    private static final int MAX_STEPS = 32;
    private static final int MAX_CHARACTERS = 4096;
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:x[0-9A-Fa-f]{2}|[nrt\\\\])");
    private static final Pattern SPACE = Pattern.compile("\\s");

    private static final String LENGTH = "1.." + MAX_CHARACTERS + " characters";
    private static final String TEXT =
            "text of " + LENGTH + ", in which a backslash starts \\xNN, \\n, \\r, \\t or \\\\";
    private static final String HEX = "pairs of hexadecimal digits such as \"0a ff\", " + LENGTH;
    private static final String REGEX = "a regular expression of " + LENGTH;

    /** A regular expression over bytes. */
    static final ScalarType<String> BYTE_REGEX = type(REGEX, CheckStepSpec::regex);

    static final Key<String> SEND = Key.optional(
            "send",
            new Secret<>(type(TEXT, CheckStepSpec::text).expanding(Variables.Scope.PAYLOAD)),
            "nothing",
            "Text to send, as UTF-8. Environment variables expand first; \\x24{ sends ${ itself");
    private static final Key<String> SEND_HEX =
            Key.optional("send-hex", new Secret<>(type(HEX, CheckStepSpec::hex)), "nothing", "Bytes to send");
    private static final Key<String> EXPECT = Key.optional(
            "expect", type(TEXT, CheckStepSpec::text), "anything", "Text that the reply to the last send must contain");
    private static final Key<String> EXPECT_HEX =
            Key.optional("expect-hex", type(HEX, CheckStepSpec::hex), "anything", "Bytes that the reply must contain");
    private static final Key<String> EXPECT_REGEX = Key.optional(
            "expect-regex", BYTE_REGEX, "anything", "Regular expression that must match within the reply's bytes");

    private static final List<Key<String>> SENDS = List.of(SEND, SEND_HEX);
    private static final List<Key<String>> EXPECTS = List.of(EXPECT, EXPECT_HEX, EXPECT_REGEX);
    private static final Section STEP =
            new Section(List.of(SEND, SEND_HEX, EXPECT, EXPECT_HEX, EXPECT_REGEX), Map.of("minProperties", 1));

    static final Key<List<Located<Values>>> STEPS = Key.optional(
            "steps",
            ListType.of("steps", new StepType(), 1, MAX_STEPS),
            "none",
            "Dialogue after connecting. Each step sends, expects, or does both in that order (tcp, tls)");

    /** A step. Plain text in its place, such as HAProxy's {@code send AUTH ...}, is refused without being quoted. */
    private record StepType() implements ValueType<Values> {
        @Override
        public @Nullable Values read(Node node, String path, Reading reading) {
            if (NodeKind.text(node) && !NodeKind.empty(node)) {
                reading.refuse(Spot.of(node, path), "wrong type, text (expected: " + expected() + ")");
                return null;
            }
            return STEP.read(node, path, reading);
        }

        @Override
        public String expected() {
            return STEP.expected();
        }

        @Override
        public Map<String, Object> schema() {
            return STEP.schema();
        }

        @Override
        public Section section() {
            return STEP;
        }
    }

    private CheckStepSpec() {}

    /** A type whose errors never quote the value, which may hold a password. */
    private static ScalarType<String> type(String expected, ScalarType.Parse<String> parse) {
        ScalarType<String> text = Scalars.text(expected, MAX_CHARACTERS, "[\\s\\S]+", value -> value);
        ScalarType.Parse<String> bounded = value -> {
            if (value.length() > MAX_CHARACTERS) {
                throw Refused.unseen("too long", expected);
            }
            String bytes = parse.value(value);
            if (bytes.isEmpty()) {
                throw Refused.unseen("empty", expected);
            }
            return bytes;
        };
        return new ScalarType<>(expected, text.tags(), text.form(), bounded, text.scope());
    }

    private static String text(String value) throws Refused {
        if (ESCAPE.matcher(value).replaceAll("").contains("\\")) {
            throw Refused.unseen("unknown escape", TEXT);
        }
        return ProbeTypes.unescaped(utf8(value));
    }

    private static String hex(String value) throws Refused {
        try {
            byte[] bytes = HexFormat.of().parseHex(SPACE.matcher(value).replaceAll(""));
            return new String(bytes, StandardCharsets.ISO_8859_1);
        } catch (IllegalArgumentException malformed) {
            throw Refused.unseen("not valid", HEX);
        }
    }

    private static String regex(String value) throws Refused {
        try {
            return Pattern.compile(utf8(value)).pattern();
        } catch (PatternSyntaxException malformed) {
            throw new Refused("not valid", REGEX + "; " + malformed.getDescription());
        }
    }

    private static String utf8(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Refuses a step that does nothing, or that sends or expects twice. */
    static void check(Values check, Reading reading) {
        for (Located<Values> step : check.items(STEPS)) {
            if (step.value() == null) {
                continue;
            }
            if (STEP.keys().stream().noneMatch(step.value()::says)) {
                reading.refuse(step.spot(), "empty step (expected: " + STEP.expected() + ")");
            }
            refuseSeveral(step, SENDS, reading);
            refuseSeveral(step, EXPECTS, reading);
        }
    }

    private static void refuseSeveral(Located<Values> step, List<Key<String>> keys, Reading reading) {
        List<Key<String>> given = keys.stream().filter(step.value()::says).toList();
        if (given.size() > 1) {
            String names = given.stream().map(Key::name).collect(Collectors.joining(" and "));
            reading.refuse(step.spot(), names + " in one step (expected: a step for each)");
        }
    }

    static List<Probe.Step> build(Values check) {
        return check.items(STEPS).stream()
                .map(Located::value)
                .map(step -> new Probe.Step(valueOf(step, SENDS), valueOf(step, EXPECTS), step.says(EXPECT_REGEX)))
                .toList();
    }

    private static String valueOf(Values step, List<Key<String>> keys) {
        return keys.stream().map(step::of).filter(Objects::nonNull).findFirst().orElse("");
    }
}
