package io.millrace.proxy.feature.policy.cors;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One entry of {@code cors.origins}, in the form in which browsers send an origin: lower case, without a default port.
 *
 * @param start the text before its {@code *}, or all of it
 * @param end the text after its {@code *}; null if it has none
 */
@NullMarked
record OriginPattern(String start, @Nullable String end) {
    static final OriginPattern ANY = new OriginPattern("", "");

    static final String SYNTAX =
            "\\*|null|[A-Za-z][A-Za-z0-9+.-]*://(\\*|(\\*\\.)?[A-Za-z0-9_-][A-Za-z0-9._-]*|\\[[0-9A-Fa-f:.]+\\])(:[0-9]{1,5})?";

    /** The text must match {@link #SYNTAX}. */
    static OriginPattern of(String text) {
        String normal = text.toLowerCase(Locale.ROOT).replaceFirst("^(?:(http://.*):80|(https://.*):443)$", "$1$2");
        int star = normal.indexOf('*');
        return star < 0
                ? new OriginPattern(normal, null)
                : new OriginPattern(normal.substring(0, star), normal.substring(star + 1));
    }

    /** Whether anybody can have such an origin. A sandboxed frame on any site has the origin {@code null}. */
    boolean admitsAnySite() {
        return end == null ? start.equals("null") : !end.startsWith(".");
    }

    boolean matches(String origin, boolean oneLabel) {
        if (end == null) {
            return origin.equals(start);
        }
        int to = origin.length() - end.length();
        if (to <= start.length() || !origin.startsWith(start) || !origin.endsWith(end)) {
            return false;
        }
        String punctuation = start.isEmpty() ? "-_.+:/[]" : oneLabel && !admitsAnySite() ? "-_" : "-_.";
        for (int i = start.length(); i < to; i++) {
            char c = origin.charAt(i);
            if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && punctuation.indexOf(c) < 0) {
                return false;
            }
        }
        return true;
    }

    @Override
    public String toString() {
        return end == null ? start : start + "*" + end;
    }
}
