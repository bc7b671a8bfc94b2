package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Keywords;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * What a key is made of: one of a few words, or one key with the name of a part of the request.
 *
 * <p>The enum has the constants HEADER, COOKIE and QUERY beside those that are words.
 */
public final class KeyOnType<E extends Enum<E>> implements ValueType<KeyOn<E>> {
    private static final int MAX_NAME = 64;
    private static final String COOKIE_FORM = "[!#$%&'*+.^_`|~0-9A-Za-z-]+";
    private static final String PARAMETER_FORM = "[A-Za-z0-9._~!$'()*,;:@/?%-]+";

    private static final Key<String> HEADER =
            Key.optional("header", FieldsType.name(), "none", "The first header of this name");
    private static final Key<String> COOKIE = Key.optional(
            "cookie",
            Scalars.text("the name of a cookie such as session", MAX_NAME, COOKIE_FORM, text -> text),
            "none",
            "The first cookie of this name");
    private static final Key<String> QUERY = Key.optional(
            "query",
            Scalars.text("the name of a query parameter such as user", MAX_NAME, PARAMETER_FORM, text -> text),
            "none",
            "The first query parameter of this name, as it is written");

    private final Class<E> type;
    private final List<Key<String>> named;
    private final Section section;
    private final String keyNames;
    private final Map<String, E> words = new LinkedHashMap<>();
    private final ScalarType<KeyOn<E>> word;

    /** @param unnamed the constants that are words, in the order in which users are told of them */
    public KeyOnType(Class<E> type, List<E> unnamed) {
        this(type, unnamed, List.of());
    }

    /** With further keys. The enum has a constant for each. */
    public KeyOnType(Class<E> type, List<E> unnamed, List<Key<String>> further) {
        this.type = type;
        named = Stream.concat(Stream.of(HEADER, COOKIE, QUERY), further.stream())
                .toList();
        section = new Section(List.copyOf(named), Map.of("minProperties", 1, "maxProperties", 1));
        keyNames = named.stream().map(Key::name).collect(Collectors.joining(", "));
        unnamed.forEach(on -> words.put(KeyOn.word(on), on));
        String expected = String.join(", ", words.keySet()) + ", or one of the keys " + keyNames;
        this.word = new ScalarType<>(
                expected, Set.of(Tag.STR), Keywords.schema(words.keySet()), text -> word(text, expected));
    }

    private KeyOn<E> word(String text, String expected) throws Refused {
        String keyword = Keywords.find(text, words.keySet());
        if (keyword == null) {
            throw new Refused("unknown value", expected);
        }
        return new KeyOn<>(words.get(keyword), null);
    }

    @Override
    public KeyOn<E> read(Node node, String path, Reading reading) {
        if (!NodeKind.mapping(node)) {
            return word.read(node, path, reading);
        }
        Values names = section.read(node, path, reading);
        int keys = ((MappingNode) node).getValue().size();
        if (keys != 1) {
            reading.refuse(Spot.of(node, path), keys + " keys (expected: one of " + keyNames + ")");
            return null;
        }
        for (Key<String> key : named) {
            if (names.of(key) != null) {
                return new KeyOn<>(Enum.valueOf(type, key.name().toUpperCase(Locale.ROOT)), names.of(key));
            }
        }
        return null;
    }

    @Override
    public String expected() {
        return word.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return Map.of("anyOf", List.of(word.schema(), section.schema()));
    }

    @Override
    public Section section() {
        return section;
    }
}
