package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/** Reads a {@link Workload}: a mapping of measures, or one measure such as {@code 5000/s} or {@code 1Gbit}. */
@NullMarked
public final class WorkloadType implements ValueType<Workload> {
    private static final double MAX = 1e9;
    private static final String NUMBER = "([0-9]{1,12}(?:\\.[0-9]{1,6})?|[0-9]{1,3}(?:_[0-9]{3}){1,3})([kKM]?)";
    private static final String RATE_FORM =
            NUMBER + " *(?:[rRqQ][pP][sS]|(?:r|reqs?|requests?)? *(?:/ *(s|sec|second|m|min|minute|h|hour))?)";
    private static final String COUNT_FORM = NUMBER + " *(conns?|connections?)?";
    private static final Pattern RATE = Pattern.compile(RATE_FORM);
    private static final Pattern COUNT = Pattern.compile(COUNT_FORM);
    private static final Pattern BIT_OR_BYTE_RATE =
            Pattern.compile("[0-9][0-9._]{0,30} *(?:[kKmMgGtT]?i?[bB]|[gGtT]).*");
    private static final String EXPECTED_RATE = "requests per second, up to 1000000000, such as 5000, 5000/s, 5k rps";
    private static final String EXPECTED_COUNT = "a number of connections, up to 1000000000, such as 2000";
    private static final String EXPECTED =
            "requests per second, connections or a bit rate, such as 5000/s, 2000 connections, 1Gbit";

    private final boolean zeroAllowed;
    private final Key<Double> requests;
    private final Key<Double> connections;
    private final Key<Long> bandwidth =
            Key.optional("bandwidth", BitRate.TYPE, "none", "Bits per second in the busier direction");
    private final Section section;
    private final ScalarType<Workload> scalar;

    /** A demand may be 0. A capacity may not. */
    public WorkloadType(boolean zeroAllowed) {
        this.zeroAllowed = zeroAllowed;
        requests = Key.optional(
                "requests",
                number(EXPECTED_RATE, RATE_FORM, text -> rate(text, EXPECTED_RATE)),
                "none",
                "Requests per second; new connections or flows per second for layer 4");
        connections = Key.optional(
                "connections",
                number(EXPECTED_COUNT, COUNT_FORM, this::count),
                "none",
                "Concurrent connections and requests");
        section = new Section(List.of(requests, connections, bandwidth), Map.of("minProperties", 1));
        scalar = number(EXPECTED, "[0-9][0-9._]*[ A-Za-z/]*", this::oneMeasure);
    }

    private <T> ScalarType<T> number(String expected, String form, ScalarType.Parse<T> parse) {
        Map<String, Object> number = Map.of("type", "number", zeroAllowed ? "minimum" : "exclusiveMinimum", 0);
        return new ScalarType<>(
                expected,
                Set.of(Tag.STR, Tag.INT, Tag.FLOAT),
                ConfigSchema.anyOf(number, Scalars.pattern(form)),
                parse);
    }

    private Workload oneMeasure(String text) throws Refused {
        Matcher count = COUNT.matcher(text);
        if (count.matches() && count.group(3) != null) {
            return new Workload(null, count(text), null);
        }
        if (BIT_OR_BYTE_RATE.matcher(text).matches()) {
            return new Workload(null, null, (double) BitRate.TYPE.parse().value(text));
        }
        double rate = rate(text, EXPECTED);
        return rate == 0 ? Workload.ZERO : new Workload(rate, null, null);
    }

    private double rate(String text, String expected) throws Refused {
        Matcher rate = RATE.matcher(text);
        if (!rate.matches()) {
            throw new Refused("not valid", expected);
        }
        char unit = rate.group(3) == null ? 's' : rate.group(3).charAt(0);
        return amount(rate, expected) / (unit == 'h' ? 3600 : unit == 'm' ? 60 : 1);
    }

    private double count(String text) throws Refused {
        Matcher count = COUNT.matcher(text);
        if (!count.matches()) {
            throw new Refused("not valid", EXPECTED_COUNT);
        }
        return amount(count, EXPECTED_COUNT);
    }

    private double amount(Matcher match, String expected) throws Refused {
        String prefix = match.group(2).toLowerCase(Locale.ROOT);
        double amount = new BigDecimal(match.group(1).replace("_", ""))
                .movePointRight(prefix.isEmpty() ? 0 : prefix.equals("k") ? 3 : 6)
                .doubleValue();
        if (amount > MAX || (amount == 0 && !zeroAllowed)) {
            throw new Refused("out of range", amount > MAX ? "at most 1000000000" : "more than 0; " + expected);
        }
        return amount;
    }

    @Override
    public @Nullable Workload read(Node node, String path, Reading reading) {
        if (!NodeKind.mapping(node)) {
            if (node instanceof ScalarNode) {
                return scalar.read(node, path, reading);
            }
            reading.refuse(Spot.of(node, path), NodeKind.wrong(node, expected()));
            return null;
        }
        Values values = section.read(node, path, reading);
        if (((MappingNode) node).getValue().isEmpty()) {
            reading.refuse(
                    Spot.of(node, path), "no measure (expected: at least one of the " + section.expected() + ")");
            return null;
        }
        Long bits = values.of(bandwidth);
        return new Workload(values.of(requests), values.of(connections), bits == null ? null : Double.valueOf(bits));
    }

    @Override
    public String expected() {
        return EXPECTED + ", or " + section.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return Map.of("anyOf", List.of(scalar.schema(), section.schema()));
    }

    @Override
    public Section section() {
        return section;
    }
}
