package io.millrace.proxy.config.route;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.policy.TextPart;
import io.millrace.proxy.config.policy.ValueMatch;
import io.millrace.proxy.config.value.Cidr;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a route asks of a request beside host and path, compared with what other routes ask. */
@NullMarked
public record RouteConditions(
        List<String> methods,
        List<ValueMatch> headers,
        List<ValueMatch> query,
        List<ValueMatch> raw,
        List<Path> files,
        @Nullable Scheme scheme,
        List<Cidr> sources,
        List<MatchConfig> not) {

    private static final RouteConditions NONE =
            new RouteConditions(List.of(), List.of(), List.of(), List.of(), List.of(), null, List.of(), List.of());

    public static RouteConditions of(MatchConfig match) {
        if (!match.hasConditions()) {
            return NONE;
        }
        return new RouteConditions(
                match.methods(),
                match.headers(),
                match.query(),
                match.raw(),
                Stream.ofNullable(match.file()).toList(),
                match.scheme(),
                match.sources(),
                match.not());
    }

    boolean isEmpty() {
        return methods.isEmpty()
                && headers.isEmpty()
                && query.isEmpty()
                && raw.isEmpty()
                && files.isEmpty()
                && scheme == null
                && sources.isEmpty()
                && not.isEmpty();
    }

    /** A measure of the work of a comparison; at least 1. */
    long size() {
        long size = 1L + methods.size() + sources.size() + 16L * not.size();
        for (List<ValueMatch> matches : List.of(headers, query, raw)) {
            for (ValueMatch match : matches) {
                size += 4 + match.values().size();
            }
        }
        return size;
    }

    /** True only if every request that meets these conditions meets the others. */
    public boolean imply(RouteConditions others) {
        return (others.methods.isEmpty() || (!methods.isEmpty() && others.methods.containsAll(methods)))
                && imply(headers, others.headers)
                && imply(query, others.query)
                && raw.containsAll(others.raw)
                && files.containsAll(others.files)
                && (others.scheme == null || others.scheme == scheme)
                && (others.sources.isEmpty() || (!sources.isEmpty() && others.sources.containsAll(sources)))
                && not.containsAll(others.not);
    }

    /** One case for each method, since several routes may share the methods between them. */
    List<RouteConditions> byMethod() {
        return methods.size() < 2
                ? List.of(this)
                : methods.stream()
                        .map(method ->
                                new RouteConditions(List.of(method), headers, query, raw, files, scheme, sources, not))
                        .toList();
    }

    private static boolean imply(List<ValueMatch> given, List<ValueMatch> wanted) {
        return wanted.isEmpty()
                || wanted.stream().allMatch(other -> given.stream().anyMatch(one -> implies(one, other)));
    }

    private static boolean implies(ValueMatch one, ValueMatch other) {
        if (!one.name().equals(other.name()) || one.present() != other.present()) {
            return false;
        }
        return one.equals(other)
                || (other.values().isEmpty() && other.regex() == null)
                || (!one.values().isEmpty()
                        && (one.part() == other.part() || one.part() == TextPart.WHOLE)
                        && one.items() == other.items()
                        && (other.ignoreCase() || !one.ignoreCase())
                        && other.values().containsAll(one.values()));
    }
}
