package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ValueType;

/** The reference of all keys in Markdown: a heading and a table for each section, in the order of the specification. */
public final class ReferenceTable {
    private ReferenceTable() {}

    public static String markdown() {
        return tables(ConfigSpec.ROOT, "");
    }

    /** The table of a section, followed by those of the sections inside it. */
    private static String tables(Section section, String path) {
        StringBuilder table = new StringBuilder("| key | value | default | meaning |\n|---|---|---|---|\n");
        StringBuilder inner = new StringBuilder();
        for (Key<?> key : section.keys()) {
            Section inside = key.type().section();
            String name = path + key.name();
            String value = inside == null ? cell(key.type().expected()) : linked(key.type(), name);
            table.append("| `%s` | %s | %s | %s |%n".formatted(name, value, defaultCell(key), cell(key.doc())));
            if (inside != null) {
                inner.append("%n%s `%s`%n%n%s.%n%n".formatted(path.isEmpty() ? "###" : "####", name, cell(key.doc())));
                inner.append(tables(inside, name + key.type().pathSuffix() + "."));
            }
        }
        return table.append(inner).toString();
    }

    private static String linked(ValueType<?> type, String heading) {
        String link = "[these keys](#" + heading.replaceAll("[^\\w-]", "") + ")";
        if (type instanceof OffOr offOr) {
            return offOr.words() + ", or " + link;
        }
        return type == type.section() ? link : cell(type.expected()) + "; see " + link;
    }

    private static String defaultCell(Key<?> key) {
        if (key.required()) {
            return "**required**";
        }
        if (key.defaultText() == null) {
            return "";
        }
        return key.defaultValue() == null ? key.defaultText() : "`" + key.defaultText() + "`";
    }

    private static String cell(String text) {
        return text.replace("|", "\\|").replace("*", "\\*");
    }
}
