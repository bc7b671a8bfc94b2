package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.MatchConfig;
import io.millrace.proxy.config.ValueMatch;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The conditions of a route on method, headers and query. Immutable.
 *
 * <p>Headers count as the client sent them, also those that are not forwarded, such as Upgrade. Comparing a method or
 * a header's value allocates nothing.
 */
@NullMarked
public final class RequestConditions {

    private RequestConditions() {}

    /** Null if the match has no conditions. */
    public static @Nullable Predicate<RequestHead> of(MatchConfig match) {
        List<Predicate<RequestHead>> all = new ArrayList<>();
        if (!match.methods().isEmpty()) {
            // Some backends read "post" as POST.
            all.add(head -> isOneOf(match.methods(), head.bytes(), head.methodStart(), head.methodEnd(), true));
        }
        match.headers().forEach(header -> all.add(header(header)));
        match.query().forEach(parameter -> all.add(parameter(parameter)));
        return all.stream().reduce(Predicate::and).orElse(null);
    }

    private static Predicate<RequestHead> header(ValueMatch match) {
        HeaderName name = HeaderName.of(match.name());
        List<String> values = asBytes(match.values());
        Pattern regex = match.regex();
        boolean ignoreCase = name.kind() == FieldName.UPGRADE;
        return head -> {
            for (int field = 0; field < head.fieldCount(); field++) {
                if (name.matches(head, field)
                        && (regex == null || regex.matcher(head.value(field)).find())
                        && (values.isEmpty()
                                || isOneOf(
                                        values,
                                        head.bytes(),
                                        head.valueStart(field),
                                        head.valueEnd(field),
                                        ignoreCase))) {
                    return match.present();
                }
            }
            return !match.present();
        };
    }

    private static Predicate<RequestHead> parameter(ValueMatch match) {
        List<String> values = asBytes(match.values());
        Pattern regex = match.regex();
        return head -> {
            for (String value : QueryParameters.values(head, match.name())) {
                if ((regex == null || regex.matcher(value).find()) && (values.isEmpty() || values.contains(value))) {
                    return match.present();
                }
            }
            return !match.present();
        };
    }

    /** Each text with one character for each byte of its UTF-8 form. */
    private static List<String> asBytes(List<String> texts) {
        return texts.stream()
                .map(text -> new String(text.getBytes(UTF_8), ISO_8859_1))
                .toList();
    }

    /** Takes the same time wherever a value differs, because it may be a secret. */
    private static boolean isOneOf(List<String> values, byte[] bytes, int start, int end, boolean ignoreCase) {
        for (int i = 0; i < values.size(); i++) {
            String value = values.get(i);
            if (value.length() == end - start) {
                int difference = 0;
                for (int at = 0; at < value.length(); at++) {
                    int octet = bytes[start + at] & 0xff;
                    difference |= ignoreCase
                            ? Character.toLowerCase(octet) ^ Character.toLowerCase(value.charAt(at))
                            : octet ^ value.charAt(at);
                }
                if (difference == 0) {
                    return true;
                }
            }
        }
        return false;
    }
}
