package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The characters of an expression that a URL must escape. nginx compares their UTF-8 bytes with the decoded path. */
@NullMarked
final class RegexBytes {

    private static final Pattern NOT_ASCII = Pattern.compile("\\\\[\\x00-\\x7f]|\\\\?([\\x80-\\xff])");

    /** Group 1 is a byte above ASCII, and group 2 a space. Neither is found in a character class. */
    private static final Pattern TOKEN = Pattern.compile(
            "\\\\x([89A-F][0-9A-F])|\\\\?( )|\\\\Q.*?(?:\\\\E|$)|\\\\.|\\[\\^?]?(?:\\[:\\w+:]|\\\\.|[^]])*+]");

    private RegexBytes() {}

    /** Writes each byte above ASCII as an escape. As in nginx, those have no case. */
    static String escape(String pcre, boolean ignoreCase) {
        if (pcre.contains("\\Q")) {
            // An escape would be literal there.
            return pcre;
        }
        String escaped = NOT_ASCII
                .matcher(new String(pcre.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1))
                .replaceAll(found -> found.group(1) == null
                        ? "$0"
                        : "\\\\x%02X".formatted((int) found.group(1).charAt(0)));
        return ignoreCase || pcre.contains("(?i")
                ? TOKEN.matcher(escaped).replaceAll(found -> found.group(1) == null ? "$0" : "(?-i:$0)")
                : escaped;
    }

    /** The keys of a route, for a listener whose expressions may see the path with its escapes. */
    static Map<String, Object> forForm(Map<String, Object> route, PathForm form) throws InvalidException {
        if (form == PathForm.DECODED) {
            return route;
        }
        Map<String, Object> keys = new HashMap<>(route);
        for (String key : List.of("match", "rewrite", "redirect")) {
            if (route.get(key) instanceof Map<?, ?> section) {
                keys.put(key, withPercentEscapes(section));
            }
        }
        return keys;
    }

    private static Map<Object, Object> withPercentEscapes(Map<?, ?> section) throws InvalidException {
        Map<Object, Object> keys = new HashMap<>(section);
        for (String key : List.of("path-regex", "regex")) {
            if (section.get(key) instanceof String regex) {
                keys.put(key, withPercentEscapes(regex));
            }
        }
        if (section.get("not") instanceof List<?> exclusions) {
            List<Object> changed = new ArrayList<>();
            for (Object each : exclusions) {
                changed.add(withPercentEscapes((Map<?, ?>) each));
            }
            keys.put("not", changed);
        }
        return keys;
    }

    private static String withPercentEscapes(String regex) throws InvalidException {
        StringBuilder result = new StringBuilder();
        Matcher token = TOKEN.matcher(regex);
        while (token.find()) {
            if (token.group(1) != null || token.group(2) != null) {
                token.appendReplacement(result, token.group(1) == null ? "(?:%20)" : "(?:$0|(?i:%$1))");
            } else if (token.group().matches("\\[.*\\\\x[89A-F].*")) {
                throw new InvalidException(
                        "a character class is not ASCII (expected: a listener with path-form: decoded)");
            }
        }
        return token.appendTail(result).toString();
    }
}
