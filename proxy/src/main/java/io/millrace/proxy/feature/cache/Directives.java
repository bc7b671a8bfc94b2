package io.millrace.proxy.feature.cache;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The directives of a Cache-Control header (RFC 9111 section 5.2). Of two with the same name, the first counts. */
@NullMarked
record Directives(Map<String, String> byName) {

    private static final Directives NONE = new Directives(Map.of());
    static final long ABSENT = -1;

    /** Larger numbers of seconds count as this (RFC 9111 section 1.2.2). */
    static final long MAX_SECONDS = 1L << 31;

    private static final Pattern QUOTED_VALUE = Pattern.compile("=\\s*\"[^\"]*\"");

    private static final Pattern RESTRICTION = Pattern.compile(
            "(?<![\\w=-])(private|no-store|no-cache|(must|proxy)-revalidate|max-age|s-maxage)(?![\\w-])");

    static Directives parse(String header) {
        if (header.isEmpty()) {
            return NONE;
        }
        Map<String, String> byName = new HashMap<>();
        for (String item : split(header)) {
            int equals = item.indexOf('=');
            String name = equals < 0 ? item : item.substring(0, equals);
            String value = equals < 0 ? "" : item.substring(equals + 1).strip();
            boolean quoted = value.length() >= 2 && value.startsWith("\"") && value.endsWith("\"");
            byName.putIfAbsent(
                    name.strip().toLowerCase(Locale.ROOT), quoted ? value.substring(1, value.length() - 1) : value);
            if (!isPlain(item)) {
                addRestrictions(item, byName);
            }
        }
        return new Directives(byName);
    }

    private static boolean isPlain(String item) {
        for (int i = 0; i < item.length(); i++) {
            char each = item.charAt(i);
            if (!Character.isLetterOrDigit(each) && each != '-' && each != '=') {
                return false;
            }
        }
        return true;
    }

    /** A mistyped item such as "private; max-age=60" still forbids what it names. It permits nothing: its times are 0. */
    private static void addRestrictions(String item, Map<String, String> byName) {
        String unquoted = QUOTED_VALUE.matcher(item).replaceAll(" ").toLowerCase(Locale.ROOT);
        RESTRICTION.matcher(unquoted).results().forEach(found -> byName.putIfAbsent(found.group(), ""));
    }

    /** The items of a comma-separated list that are not empty. A comma in a closed quoted string separates nothing. */
    static List<String> split(String list) {
        List<String> items = new ArrayList<>();
        int start = 0;
        for (int at = 0; at <= list.length(); at++) {
            if (at == list.length() || list.charAt(at) == ',') {
                String item = list.substring(start, at).strip();
                if (!item.isEmpty()) {
                    items.add(item);
                }
                start = at + 1;
            } else if (list.charAt(at) == '"') {
                at = closingQuote(list, at);
            }
        }
        return items;
    }

    /** A quote that is never closed is an ordinary character, so that it cannot hide a later "private". */
    private static int closingQuote(String list, int opening) {
        return Math.max(opening, list.indexOf('"', opening + 1));
    }

    boolean has(String name) {
        return byName.containsKey(name);
    }

    /** The value in seconds: {@link #ABSENT} without the directive, and 0 if it is no number. */
    long seconds(String name) {
        String value = byName.get(name);
        return value == null ? ABSENT : Math.max(0, number(value));
    }

    /** The value of a run of digits, at most {@link #MAX_SECONDS}; {@link #ABSENT} for any other text. */
    static long number(String text) {
        long value = text.isEmpty() ? ABSENT : 0;
        for (int i = 0; i < text.length(); i++) {
            char digit = text.charAt(i);
            if (digit < '0' || digit > '9') {
                return ABSENT;
            }
            value = Math.min(MAX_SECONDS, 10 * value + (digit - '0'));
        }
        return value;
    }
}
