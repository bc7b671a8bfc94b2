package io.millrace.proxy.config.schema;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.core.util.DefaultIndenter;
import tools.jackson.core.util.DefaultPrettyPrinter;
import tools.jackson.core.util.Separators;
import tools.jackson.databind.ObjectMapper;

/** The JSON Schema (draft 2020-12) of a configuration file, for editors that complete and check as one writes. */
public final class ConfigSchema {
    public static final Map<String, Object> NULL = Map.of("type", "null");

    private ConfigSchema() {}

    /** The whole schema as indented JSON with a line break at its end. */
    public static String json(Section root) {
        Map<String, Object> schema = root.schema();
        schema.put("patternProperties", Map.of("^" + Section.EXTENSION_PREFIX, true));
        return Printer.print(schema);
    }

    /** A class of its own, so that a node that starts does not load Jackson. */
    private static final class Printer {
        static String print(Object schema) {
            Separators separators = Separators.createDefaultInstance()
                    .withObjectNameValueSpacing(Separators.Spacing.AFTER)
                    .withObjectEmptySeparator("")
                    .withArrayEmptySeparator("");
            DefaultPrettyPrinter layout =
                    new DefaultPrettyPrinter(separators).withArrayIndenter(DefaultIndenter.SYSTEM_LINEFEED_INSTANCE);
            return new ObjectMapper().writer().with(layout).writeValueAsString(ordered(schema)) + "\n";
        }

        /** Sorts the maps that have no order of their own. */
        private static Object ordered(Object value) {
            if (value instanceof Map<?, ?> map) {
                Map<Object, Object> copy = map instanceof LinkedHashMap ? new LinkedHashMap<>() : new TreeMap<>();
                map.forEach((key, member) -> copy.put(key, ordered(member)));
                return copy;
            }
            return value instanceof Collection<?> list
                    ? list.stream().map(Printer::ordered).toList()
                    : value;
        }
    }

    /** The schema of a key's value with its explanation and default. */
    static Map<String, Object> property(Key<?> key) {
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("description", key.doc());
        if (key.defaultValue() != null && key.defaultText() != null) {
            schema.put("default", literal(key.defaultText()));
        }
        Map<String, Object> value = key.type().schema();
        if (key.mayBeEmpty()) {
            value = anyOf(value, NULL);
        } else if (key.mayBeOff()) {
            value = anyOf(value, Keywords.schema(Section.OFF_WORDS));
        }
        schema.putAll(value);
        return schema;
    }

    /** The schema of values that fit either of two; alternatives within them stay on one level. */
    public static Map<String, Object> anyOf(Map<String, Object> one, Map<String, Object> other) {
        List<Object> forms = new ArrayList<>();
        for (Map<String, Object> schema : List.of(one, other)) {
            forms.addAll(schema.size() == 1 && schema.get("anyOf") instanceof List<?> inner ? inner : List.of(schema));
        }
        return Map.of("anyOf", forms.stream().distinct().toList());
    }

    /** Properties that must not be there. */
    public static Map<String, Object> forbidden(Collection<Key<?>> keys) {
        Map<String, Object> properties = new HashMap<>();
        keys.forEach(key -> properties.put(key.name(), false));
        return properties;
    }

    private static Object literal(String text) {
        if (text.equals("true") || text.equals("false")) {
            return Boolean.valueOf(text);
        }
        if (text.matches("[0-9]+")) {
            return Integer.valueOf(text);
        }
        return text.matches("[0-9]+\\.[0-9]+") ? Double.valueOf(text) : text;
    }
}
