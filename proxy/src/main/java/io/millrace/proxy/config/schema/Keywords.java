package io.millrace.proxy.config.schema;

import static java.util.Map.entry;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Matches keywords such as {@code round-robin} or {@code off} in the spellings that people use: any letter case, with
 * or without {@code -} and {@code _}, and the synonyms of YAML 1.1, nginx, HAProxy and Envoy.
 */
@NullMarked
public final class Keywords {

    private static final int MAX_LENGTH = 64;

    /** A synonym applies only where its keyword is one of the choices. */
    private static final Map<String, List<String>> SYNONYMS = Map.ofEntries(
            entry("true", List.of("yes", "on", "1")),
            entry("false", List.of("no", "off", "0")),
            entry("on", List.of("true", "yes")),
            entry("off", List.of("false", "no")),
            entry("always", List.of("true", "yes", "on")),
            entry("never", List.of("false", "no", "off")),
            entry("least-connections", List.of("least-conn")),
            entry("first-available", List.of("first")),
            entry("draining", List.of("drain")),
            entry("maintenance", List.of("maint")),
            entry("warn", List.of("warning")),
            entry("h1", List.of("http1", "http1.1", "http/1.1")),
            entry("h2", List.of("http2", "http/2")));

    private Keywords() {}

    /** The keyword that {@code text} spells, or null. */
    public static @Nullable String find(String text, Collection<String> keywords) {
        if (keywords.contains(text)) {
            return text;
        }
        if (text.length() > MAX_LENGTH || text.startsWith("-")) {
            return null;
        }
        String folded = fold(text);
        for (String keyword : keywords) {
            if (fold(keyword).equals(folded)) {
                return keyword;
            }
            for (String synonym : SYNONYMS.getOrDefault(keyword, List.of())) {
                if (fold(synonym).equals(folded)) {
                    return keyword;
                }
            }
        }
        return null;
    }

    /** Whether {@code text} spells {@code keyword}. */
    public static boolean is(String text, String keyword) {
        return find(text, List.of(keyword)) != null;
    }

    /** The JSON Schema of these keywords. The {@code enum} is what editors offer for completion. */
    public static Map<String, Object> schema(Collection<String> keywords) {
        List<String> spellings = keywords.stream().flatMap(Keywords::spellings).toList();
        List<Object> forms = new ArrayList<>();
        forms.add(Map.of("enum", keywords.stream().map(Keywords::literal).toList()));
        List<Object> literals = spellings.stream()
                .filter(spelling -> !keywords.contains(spelling))
                .map(Keywords::literal)
                .filter(literal -> !(literal instanceof String))
                .toList();
        if (!literals.isEmpty()) {
            forms.add(Map.of("enum", literals));
        }
        forms.add(Scalars.pattern(spellings.stream().map(Keywords::regex).collect(Collectors.joining("|"))));
        return Map.of("anyOf", forms);
    }

    private static Stream<String> spellings(String keyword) {
        return Stream.concat(Stream.of(keyword), SYNONYMS.getOrDefault(keyword, List.of()).stream());
    }

    static String fold(String text) {
        return text.toLowerCase(Locale.ROOT).replace("-", "").replace("_", "");
    }

    /** What YAML makes of a spelling without quotes. */
    private static Object literal(String spelling) {
        return switch (spelling) {
            case "true", "false" -> Boolean.valueOf(spelling);
            case "0", "1" -> Integer.valueOf(spelling);
            default -> spelling;
        };
    }

    /** JSON Schema patterns have no flag for letter case. */
    private static String regex(String spelling) {
        StringBuilder regex = new StringBuilder();
        for (int i = 0; i < spelling.length(); i++) {
            char c = spelling.charAt(i);
            if (Character.isLetter(c)) {
                regex.append('[').append(c).append(Character.toUpperCase(c)).append(']');
            } else {
                regex.append(c == '-' || c == '_' ? "[-_]?" : c == '.' ? "\\." : String.valueOf(c));
            }
        }
        return regex.toString();
    }
}
