package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.proxy.config.value.LogPart;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The claims of a token. Immutable.
 *
 * <p>As text, a claim is UTF-8 with one character for each byte. Members of objects are named {@code outer.inner}, and
 * the items of a list are joined by commas.
 */
@NullMarked
final class Claims {
    /** Parsed numbers from here on have lost digits, so that two ids could look the same. */
    private static final double MAX_EXACT = 0x1p53;

    private static final double MAX_MILLIS = 0x1p60;
    private static final int ENTRY_BYTES = 128;

    private final Map<String, String> text = new HashMap<>();
    private final Map<String, Set<String>> lists = new HashMap<>();
    private final Set<String> scopes = new HashSet<>();
    private final @Nullable Object issuer;
    private final Set<String> audiences = new HashSet<>();
    private final long expiresMillis;
    private final long notBeforeMillis;
    private int heapBytes = 4 * ENTRY_BYTES;

    /** A missing {@code exp}, or a time that is not a number, makes the token invalid at all times. */
    Claims(Map<String, Object> json) {
        issuer = json.get("iss");
        expiresMillis = millis(json.get("exp"), -MAX_MILLIS);
        notBeforeMillis = millis(json.getOrDefault("nbf", 0), MAX_MILLIS);
        strings(json.get("aud")).map(this::counted).forEach(audiences::add);
        Stream.concat(strings(json.get("scope")), strings(json.get("scp")))
                .flatMap(list -> Stream.of(list.split(" ")))
                .map(this::counted)
                .forEach(scopes::add);
        addMembers("", json);
    }

    private static long millis(@Nullable Object seconds, double otherwise) {
        double millis = seconds instanceof Number number ? number.doubleValue() * 1000 : otherwise;
        return (long) Math.max(-MAX_MILLIS, Math.min(MAX_MILLIS, millis));
    }

    private static Stream<String> strings(@Nullable Object value) {
        Stream<?> items = value instanceof List<?> list ? list.stream() : Stream.ofNullable(value);
        return items.filter(String.class::isInstance).map(String.class::cast);
    }

    private String counted(String kept) {
        heapBytes += ENTRY_BYTES + 2 * kept.length();
        return kept;
    }

    /** Nested members come first, so that a name that has a dot itself replaces them. */
    private void addMembers(String prefix, Map<?, ?> object) {
        object.forEach((name, value) -> {
            if (value instanceof Map<?, ?> nested && fits(prefix, name)) {
                addMembers(prefix + name + ".", nested);
            }
        });
        object.forEach((name, value) -> {
            if (fits(prefix, name)) {
                add(prefix + name, value);
            }
        });
    }

    private static boolean fits(String prefix, Object name) {
        return prefix.length() + name.toString().length() <= LogPart.Claim.MAX_NAME;
    }

    private void add(String name, @Nullable Object value) {
        String whole;
        if (value instanceof List<?> list) {
            List<String> items = list.stream()
                    .map(Claims::scalar)
                    .filter(item -> !item.isEmpty())
                    .map(this::counted)
                    .toList();
            lists.put(counted(name), new HashSet<>(items));
            whole = items.stream().map(item -> item.replace(",", "%2C")).collect(Collectors.joining(","));
        } else {
            lists.remove(name);
            whole = scalar(value);
        }
        if (!whole.isEmpty()) {
            text.put(name, whole);
            heapBytes += ENTRY_BYTES + name.length() + whole.length();
        }
    }

    /** Empty for a value that has no text. */
    private static String scalar(@Nullable Object value) {
        if (value instanceof Double number) {
            return Math.abs(number) < MAX_EXACT
                    ? BigDecimal.valueOf(number).stripTrailingZeros().toPlainString()
                    : "";
        }
        if (value instanceof String string) {
            // A lone surrogate would become a question mark.
            return UTF_8.newEncoder().canEncode(string) ? headerText(string) : "";
        }
        return value instanceof Number || value instanceof Boolean ? value.toString() : "";
    }

    /** Percent-encodes what a header would lose, so that "admin\n" and "admin " do not arrive as "admin". */
    static String headerText(String value) {
        byte[] bytes = value.getBytes(UTF_8);
        StringBuilder out = new StringBuilder(bytes.length);
        for (int i = 0; i < bytes.length; i++) {
            int octet = bytes[i] & 0xff;
            if (octet < ' ' || octet == 0x7f || octet == '%' || (octet == ' ' && (i == 0 || i == bytes.length - 1))) {
                out.append('%').append(HexFormat.of().withUpperCase().toHexDigits(bytes[i]));
            } else {
                out.append((char) octet);
            }
        }
        return out.toString();
    }

    /** By name, without empty ones. Ownership: not to be changed. */
    Map<String, String> text() {
        return text;
    }

    /** Whether the claim is this text, or a list that contains it. */
    boolean has(String name, String value) {
        Set<String> items = lists.get(name);
        return items == null ? value.equals(text.get(name)) : items.contains(value);
    }

    boolean isFrom(String expected) {
        return expected.equals(issuer);
    }

    boolean isFor(String audience) {
        return audiences.contains(audience);
    }

    boolean hasScope(String scope) {
        return scopes.contains(scope);
    }

    long expiresMillis() {
        return expiresMillis;
    }

    long notBeforeMillis() {
        return notBeforeMillis;
    }

    /** An estimate. */
    int heapBytes() {
        return heapBytes;
    }
}
