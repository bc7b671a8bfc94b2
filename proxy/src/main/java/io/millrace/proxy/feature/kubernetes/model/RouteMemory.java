package io.millrace.proxy.feature.kubernetes.model;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.policy.ValueMatch;
import io.millrace.proxy.config.spec.Fragments;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Builds the routes of one object, and estimates their memory. That can be many thousand times the object's size,
 * because each host and listener gets its own copy of the settings and the compiled regular expressions.
 */
@NullMarked
public final class RouteMemory {

    private static final long OBJECT_BYTES =
            Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 12);
    private static final long ROUTE_BYTES = 1536;
    private static final long CHARACTER_BYTES = 4;
    private static final long INSTRUCTION_BYTES = 128;

    /** What a rewrite adds to the expression of its path. */
    private static final long REWRITE_BYTES = 48 * INSTRUCTION_BYTES;

    /** Each route has its own index of the hosts that it excludes. */
    private static final long EXCLUDED_HOST_BYTES = 384;

    /** A class such as {@code \pL} is one instruction with a large table. */
    private static final long UNICODE_CLASS_BYTES = 8 << 10;

    /** Not kept, but this bounds the time spent on them. */
    private static final long REFUSED_REGEX_BYTES = 32 << 10;

    private final boolean hasRoom;
    private long bytes;

    /** @param hasRoom false if the object's namespace has used up its share */
    public RouteMemory(boolean hasRoom) {
        this.hasRoom = hasRoom;
    }

    /** As {@link Fragments#route}, but fails once the limit {@link #isExceeded}. */
    public RouteConfig route(Map<String, ?> keys, PathForm form) throws Fragments.InvalidException {
        if (isExceeded()) {
            throw new Fragments.InvalidException(problem());
        }
        String text = keys.toString();
        bytes += ROUTE_BYTES + CHARACTER_BYTES * text.length() + unicodeClassBytes(text);
        if (isExceeded()) {
            throw new Fragments.InvalidException(problem());
        }
        try {
            RouteConfig route = Fragments.route(keys, form);
            // The expression of a rewrite-target is that of its path, whose estimate has room for both.
            bytes += Math.max(regexBytes(route.match()), regexBytesIn(keys.get("rewrite")) - REWRITE_BYTES)
                    + regexBytesIn(keys.get("redirect"))
                    + regexBytesIn(keys.get("request-headers"))
                    + regexBytesIn(keys.get("response-headers"));
            for (MatchConfig excluded : route.match().not()) {
                bytes += regexBytes(excluded)
                        + EXCLUDED_HOST_BYTES * excluded.hosts().size();
            }
            return route;
        } catch (Fragments.InvalidException e) {
            bytes += REFUSED_REGEX_BYTES * count("regex=", text);
            throw e;
        }
    }

    /** Compiles a valid expression that the object's routes share. */
    public Pattern regex(String text) {
        Pattern pattern = Pattern.compile(text);
        bytes += INSTRUCTION_BYTES * pattern.programSize() + unicodeClassBytes(text);
        return pattern;
    }

    private static long unicodeClassBytes(String text) {
        return UNICODE_CLASS_BYTES * (count("\\p", text) + count("\\P", text));
    }

    private static int count(String part, String text) {
        return (text.length() - text.replace(part, "").length()) / part.length();
    }

    private static long regexBytes(MatchConfig match) {
        return INSTRUCTION_BYTES
                * regexes(match).mapToLong(Pattern::programSize).sum();
    }

    /** For the keys of a policy, which are known to be valid. */
    private static long regexBytesIn(@Nullable Object keys) {
        if (keys instanceof List<?> list) {
            return list.stream().mapToLong(RouteMemory::regexBytesIn).sum();
        } else if (keys instanceof Map<?, ?> map) {
            return map.get("regex") instanceof String regex
                    ? INSTRUCTION_BYTES * Pattern.compile(regex).programSize()
                    : regexBytesIn(map.get("replace"));
        }
        return 0;
    }

    private static Stream<Pattern> regexes(MatchConfig match) {
        return Stream.concat(
                Stream.concat(match.hostRegexes().stream(), match.pathRegexes().stream()),
                Stream.of(match.headers(), match.query(), match.raw())
                        .flatMap(List::stream)
                        .map(ValueMatch::regex)
                        .filter(Objects::nonNull));
    }

    public long bytes() {
        return bytes;
    }

    public boolean isExceeded() {
        return !hasRoom || bytes > OBJECT_BYTES;
    }

    /** Why the limit is exceeded. */
    public String problem() {
        return hasRoom
                ? "its routes need more than " + (OBJECT_BYTES >> 20)
                        + " MiB (expected: fewer hosts, paths or regular expressions)"
                : "the routes of its namespace take too much memory";
    }
}
