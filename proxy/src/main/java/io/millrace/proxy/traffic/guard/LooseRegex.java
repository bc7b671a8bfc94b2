package io.millrace.proxy.traffic.guard;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.route.RegexTokens;
import io.millrace.proxy.traffic.route.RouteRequest;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** A {@code path-regex} that ignores case, and that does not need the slash with which it ends. Immutable. */
@NullMarked
final class LooseRegex {

    /** Only after a literal, which is no escape or flag: without its slash, {@code /$} would match every path. */
    private static final java.util.regex.Pattern FINAL_SLASH = java.util.regex.Pattern.compile(
            "((?<!\\\\|\\(\\?[a-zU-]{0,9})[A-Za-z0-9]\\)?)(\\\\?/(?:\\.\\*|\\(\\.\\*\\))?\\$?)$");

    /** A class that asks for capitals is about case: {@code [A-Z]} must not match every letter. */
    private static final java.util.regex.Pattern CAPITALS =
            java.util.regex.Pattern.compile("\\\\[pP].*|\\[.*(?:[A-Z]|:upper:|:\\^lower:|\\\\p).*");

    private final Pattern written;
    private final Pattern loose;
    private final Predicate<RouteRequest> requiredTexts;

    LooseRegex(Pattern written) {
        this.written = written;
        String text = RegexTokens.of(written.pattern()).stream()
                .map(token -> CAPITALS.matcher(token).matches() ? "(?-i:" + token + ")" : token)
                .collect(Collectors.joining("", "(?i)", ""));
        if (!text.contains("\\Q")) {
            text = FINAL_SLASH.matcher(text).replaceFirst("$1(?:$2|\\$)");
        }
        this.loose = Pattern.compile(text);
        this.requiredTexts = RequiredTexts.of(text);
    }

    /** False only if it is not found. Allocates nothing. */
    boolean mayBeFound(RouteRequest request) {
        return requiredTexts.test(request);
    }

    boolean isFound(RouteRequest request) {
        return mayBeFound(request) && (request.pathHas(loose) || request.pathHas(written));
    }
}
