package io.millrace.proxy.config.policy;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.value.Cidr;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The requests that a route matches: those that meet every component. An empty list matches every request.
 *
 * @param hosts any of these: lower case, exact or {@code *.suffix}
 * @param hostRegexes any of these
 * @param paths any of these: {@code /x} or {@code /x/} is a prefix of whole segments, {@code =/x} is exact
 * @param pathPrefixes any of these, as text; percent-encoded in every form, like paths and suffixes
 * @param pathSuffixes any of these
 * @param pathRegexes any of these; {@code ignoreCase} is already part of them
 * @param ignoreCase of the ASCII letters in the path
 * @param pathForm that of the listener
 * @param methods any of these, in upper case
 * @param headers all of these; names are in lower case
 * @param query all of these
 * @param raw all of these; their names are {@code target} and {@code query}
 * @param file must exist; null for no such condition
 * @param scheme null for any
 * @param sources any of these
 * @param not none of these; they have no {@code not} of their own
 */
@NullMarked
public record MatchConfig(
        List<String> hosts,
        List<Pattern> hostRegexes,
        List<String> paths,
        List<String> pathPrefixes,
        List<String> pathSuffixes,
        List<Pattern> pathRegexes,
        boolean ignoreCase,
        PathForm pathForm,
        List<String> methods,
        List<ValueMatch> headers,
        List<ValueMatch> query,
        List<ValueMatch> raw,
        @Nullable Path file,
        @Nullable Scheme scheme,
        List<Cidr> sources,
        List<MatchConfig> not) {

    private static final int LABEL_ITEMS = 4;

    /** A match on one host and one path; null stands for any. */
    public static MatchConfig of(@Nullable String host, @Nullable String path) {
        return new MatchConfig(
                Stream.ofNullable(host).toList(),
                List.of(),
                Stream.ofNullable(path).toList(),
                List.of(),
                List.of(),
                List.of(),
                false,
                PathForm.NORMALIZED,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                null,
                null,
                List.of(),
                List.of());
    }

    /** Whether anything but host and path matters. */
    public boolean hasConditions() {
        return !methods.isEmpty() || !not.isEmpty() || needsMoreThanRequestLine();
    }

    /** Whether it cannot be decided from the method, host and path. */
    public boolean needsMoreThanRequestLine() {
        return !headers.isEmpty()
                || !query.isEmpty()
                || !raw.isEmpty()
                || file != null
                || scheme != null
                || !sources.isEmpty()
                || not.stream().anyMatch(MatchConfig::needsMoreThanRequestLine);
    }

    /** This match and those of its {@code not}. */
    public Stream<MatchConfig> withExclusions() {
        return Stream.concat(Stream.of(this), not.stream());
    }

    /** The part that the method, host and path decide. It matches at least the same requests. */
    public MatchConfig ofRequestLine() {
        return new MatchConfig(
                hosts,
                hostRegexes,
                paths,
                pathPrefixes,
                pathSuffixes,
                pathRegexes,
                ignoreCase,
                pathForm,
                methods,
                List.of(),
                List.of(),
                List.of(),
                null,
                null,
                List.of(),
                not.stream().filter(other -> !other.needsMoreThanRequestLine()).toList());
    }

    public MatchConfig withPaths(List<String> others) {
        return withPaths(others, pathPrefixes, pathSuffixes);
    }

    public MatchConfig withPaths(List<String> otherPaths, List<String> prefixes, List<String> suffixes) {
        return with(hosts, otherPaths, prefixes, suffixes, pathRegexes, not);
    }

    public MatchConfig withNot(List<MatchConfig> others) {
        return with(hosts, paths, pathPrefixes, pathSuffixes, pathRegexes, others);
    }

    public MatchConfig withPathRegexes(List<Pattern> others) {
        return with(hosts, paths, pathPrefixes, pathSuffixes, others, not);
    }

    /** Without any of the four path keys. */
    public MatchConfig withoutPaths() {
        return with(hosts, List.of(), List.of(), List.of(), List.of(), not);
    }

    public MatchConfig withoutHosts() {
        return with(List.of(), paths, pathPrefixes, pathSuffixes, pathRegexes, not);
    }

    /** Whether it takes GET but not HEAD. */
    public boolean omitsHead() {
        return methods.contains("GET") && !methods.contains("HEAD");
    }

    /** With HEAD wherever it has GET. */
    public MatchConfig withHead() {
        List<String> all =
                omitsHead() ? Stream.concat(methods.stream(), Stream.of("HEAD")).toList() : methods;
        return new MatchConfig(
                hosts,
                hostRegexes,
                paths,
                pathPrefixes,
                pathSuffixes,
                pathRegexes,
                ignoreCase,
                pathForm,
                all,
                headers,
                query,
                raw,
                file,
                scheme,
                sources,
                not);
    }

    /** Whether some path does not match. */
    public boolean testsPath() {
        return !(paths.isEmpty() || paths.contains("/"))
                || !(pathPrefixes.isEmpty() || pathPrefixes.contains("/"))
                || !pathSuffixes.isEmpty()
                || !pathRegexes.isEmpty();
    }

    /** Whether a path, prefix or suffix has one. */
    public boolean hasAsterisk() {
        return Stream.of(paths, pathPrefixes, pathSuffixes)
                .flatMap(List::stream)
                .anyMatch(text -> text.contains("*"));
    }

    private MatchConfig with(
            List<String> otherHosts,
            List<String> otherPaths,
            List<String> prefixes,
            List<String> suffixes,
            List<Pattern> regexes,
            List<MatchConfig> excluded) {
        return new MatchConfig(
                otherHosts,
                hostRegexes,
                otherPaths,
                prefixes,
                suffixes,
                regexes,
                ignoreCase,
                pathForm,
                methods,
                headers,
                query,
                raw,
                file,
                scheme,
                sources,
                excluded);
    }

    public String pathText() {
        return String.join(",", places());
    }

    private List<String> places() {
        List<String> places = new ArrayList<>(paths);
        pathPrefixes.forEach(prefix -> places.add(prefix + "*"));
        pathSuffixes.forEach(suffix -> places.add("*" + suffix));
        pathRegexes.forEach(regex -> places.add("~" + regex.pattern()));
        return places;
    }

    /** A short text for logs and metrics, empty for any request. It has no header or query values, which may be secret. */
    public String label() {
        List<String> names = new ArrayList<>(hosts);
        hostRegexes.forEach(regex -> names.add("~" + regex.pattern()));
        List<String> conditions = new ArrayList<>(methods);
        headers.forEach(header -> conditions.add(header.name()));
        query.forEach(parameter -> conditions.add("?" + parameter.name()));
        raw.forEach(part -> conditions.add("raw-" + part.name()));
        if (file != null) {
            conditions.add("file-exists");
        }
        if (scheme != null) {
            conditions.add(scheme.word());
        }
        if (!sources.isEmpty()) {
            conditions.add("source");
        }
        if (!not.isEmpty()) {
            conditions.add("not");
        }
        return shortened(names) + shortened(places()) + (conditions.isEmpty() ? "" : "[" + shortened(conditions) + "]");
    }

    private static String shortened(List<String> items) {
        if (items.size() == 1) {
            return items.get(0);
        }
        return items.size() > LABEL_ITEMS
                ? String.join(",", items.subList(0, LABEL_ITEMS)) + ",..."
                : String.join(",", items);
    }
}
