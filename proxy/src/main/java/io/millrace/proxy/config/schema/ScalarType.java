package io.millrace.proxy.config.schema;

import java.math.BigInteger;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * A value written as one word: text, a number, or true and false. Only its text counts, so {@code "5"} and {@code 5}
 * are the same.
 *
 * @param tags the JSON types that the admin API may show the value as
 * @param form the JSON Schema of the value without variables
 * @param scope where in the text environment variables are expanded
 */
public record ScalarType<T>(
        String expected, Set<Tag> tags, Map<String, Object> form, Parse<T> parse, Variables.Scope scope)
        implements ValueType<T> {

    static final Map<String, Object> WITH_VARIABLE = Map.of("type", "string", "pattern", "\\$\\{");
    private static final Pattern INTEGER = Pattern.compile("-?(?:0|[1-9][0-9]{0,17})");
    private static final Pattern DECIMAL = Pattern.compile("-?[0-9]{1,18}\\.[0-9]{1,18}");

    /** A type with a fixed syntax, in which variables are expanded. Free text is made by {@link Scalars#text}. */
    public ScalarType(String expected, Set<Tag> tags, Map<String, Object> form, Parse<T> parse) {
        this(expected, tags, form, parse, Variables.Scope.ANYWHERE);
    }

    /** The step from text to value. */
    @FunctionalInterface
    public interface Parse<T> {
        T value(String text) throws Refused;
    }

    /** This type with environment variables expanded in {@code other}. */
    public ScalarType<T> expanding(Variables.Scope other) {
        return new ScalarType<>(expected, tags, form, parse, other);
    }

    @Override
    public T read(Node node, String path, Reading reading) {
        if (!NodeKind.text(node)) {
            reading.refuse(Spot.of(node, path), NodeKind.wrong(node, expected));
            return null;
        }
        ScalarNode scalar = (ScalarNode) node;
        if (scope == Variables.Scope.NOWHERE && node.getTag().equals(Tag.ENV_TAG)) {
            reading.refuse(Spot.of(node, path), Variables.NEEDS_QUOTES);
            return null;
        }
        String text = reading.expandOrNull(scalar, scope, path);
        if (text == null) {
            return null;
        }
        try {
            T value = parse.value(text);
            showTyped(scalar, text, value, reading);
            return value;
        } catch (Refused refused) {
            refuse(scalar, refused, Spot.of(node, path), reading);
            return null;
        }
    }

    /** The message quotes the text as written, never the expanded one, which may hold a secret. */
    private void refuse(ScalarNode node, Refused refused, Spot spot, Reading reading) {
        if (Variables.occurIn(node.getValue())) {
            String note =
                    scope == Variables.Scope.NOWHERE ? "; " + Variables.NOT_EXPANDED : " after expanding variables";
            reading.refuse(spot, refused.message(node.getValue()) + note);
        } else {
            reading.refuse(spot, refused, node.getValue());
        }
    }

    private void showTyped(ScalarNode node, String text, T value, Reading reading) {
        if (tags.contains(Tag.BOOL)) {
            reading.show(node, value);
        } else if (tags.contains(Tag.INT) && INTEGER.matcher(text).matches()) {
            reading.show(node, new BigInteger(text));
        } else if (tags.contains(Tag.FLOAT) && DECIMAL.matcher(text).matches()) {
            reading.show(node, Double.valueOf(text));
        }
    }

    @Override
    public Map<String, Object> schema() {
        return scope == Variables.Scope.ANYWHERE ? ConfigSchema.anyOf(form, WITH_VARIABLE) : form;
    }

    /** The value of a text this program wrote itself. */
    public T ofText(String text) {
        try {
            return parse.value(text);
        } catch (Refused refused) {
            throw new IllegalArgumentException(refused.message(text), refused);
        }
    }
}
