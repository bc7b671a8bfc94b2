package io.millrace.proxy.traffic.tap;

import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Removes what may be a secret from URLs and headers. */
@NullMarked
public final class Masking {

    private static final String MASK = "***";
    private static final int MAX_TEXT = 1024;
    private static final int MAX_HEADERS = 64;
    private static final int MAX_HEADER_TEXT = 4096;

    /** Any other header may hold a credential. */
    private static final Set<String> SHOWN = Set.of("""
            accept accept-encoding accept-language accept-ranges age allow alt-svc cache-control cache-status connection
            content-encoding content-language content-length content-range content-type date expect expires grpc-status
            grpc-timeout host if-modified-since last-modified pragma priority range retry-after server te traceparent
            transfer-encoding upgrade user-agent vary via x-forwarded-for x-forwarded-host x-forwarded-proto
            x-real-ip x-request-id""".split("\\s+"));

    private static final Set<String> URLS = Set.of("content-location", "location", "origin", "referer");

    /** A parameter of another form may be a bare token, with or without Base64 padding. */
    private static final Pattern NAMED_VALUE = Pattern.compile("([\\w.%\\[\\]-]{1,40}=)[^=]");

    private static final Pattern PATH_PARAMETERS = Pattern.compile(";[^/?#]+");

    /** The second branch is an authority so long that its {@code @} may have been cut off. */
    private static final Pattern USER_INFO = Pattern.compile("^([^/?#]*//)(?:[^/?#]*(?=@)|[^/?#]{300,})");

    private Masking() {}

    static String text(Head head, int from, int to) {
        return new String(head.bytes(), from, Math.min(to - from, MAX_TEXT), StandardCharsets.ISO_8859_1);
    }

    /** Masks a URL in a message, which may quote a client, and what follows it. */
    public static String message(String text) {
        return query(text.substring(0, Math.min(text.length(), MAX_TEXT)));
    }

    /** As {@link #path}, and masks the user and password. */
    static String url(String url) {
        return path(USER_INFO.matcher(url).replaceFirst("$1" + MASK));
    }

    /** Masks query values, a fragment, and path parameters such as {@code ;jsessionid=}. */
    static String path(String target) {
        String masked = query(target);
        if (masked.indexOf(';') < 0) {
            return masked;
        }
        return PATH_PARAMETERS.matcher(masked).replaceAll(";" + MASK);
    }

    private static String query(String text) {
        int fragment = text.indexOf('#');
        if (fragment >= 0) {
            return query(text.substring(0, fragment)) + "#" + MASK;
        }
        int start = text.indexOf('?') + 1;
        if (start == 0) {
            return text;
        }
        StringJoiner masked = new StringJoiner("&", text.substring(0, start), "");
        for (String parameter : text.substring(start).split("&", -1)) {
            Matcher named = NAMED_VALUE.matcher(parameter);
            masked.add(named.lookingAt() ? named.group(1) + MASK : parameter.isEmpty() ? "" : MASK);
        }
        return masked.toString();
    }

    /** Lines of the form {@code name: value}: of a request as it was received, of a response as it is sent. */
    static List<String> headers(Head head) {
        List<String> lines = new ArrayList<>();
        int length = 0;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (lines.size() == MAX_HEADERS || length >= MAX_HEADER_TEXT) {
                lines.add("... and " + (head.fieldCount() - field) + " more");
                break;
            }
            String name = text(head, head.nameStart(field), head.nameEnd(field)).toLowerCase(Locale.ROOT);
            if (!name.isEmpty() && (head instanceof RequestHead ? head.received(field) : !head.dropped(field))) {
                String line = name + ": " + value(name, head, field);
                lines.add(line);
                length += line.length();
            }
        }
        return lines;
    }

    private static String value(String name, Head head, int field) {
        if (!SHOWN.contains(name) && !URLS.contains(name)) {
            return MASK;
        }
        String value = text(head, head.valueStart(field), head.valueEnd(field));
        return URLS.contains(name) ? url(value) : value;
    }
}
