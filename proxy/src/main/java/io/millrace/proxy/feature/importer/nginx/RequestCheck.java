package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.TextPattern.Kind;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * One condition of a route's {@code match}.
 *
 * @param name of a header, a query parameter or a part of {@code raw}; otherwise empty
 * @param pattern for {@link Subject#SOURCE}, its values are address blocks
 */
@NullMarked
record RequestCheck(Subject subject, String name, TextPattern pattern) {

    enum Subject {
        HOST,
        PATH,
        METHOD,
        SOURCE,
        HEADER,
        /** Any one copy of a header. Nothing follows from it for the conditions that take the header to have one value. */
        HEADER_COPY,
        QUERY,
        /** The whole target or query, as it was sent. */
        RAW,
        /** A file that exists, whose name is the pattern's value. */
        FILE;

        /** Whether a request that has one value cannot have another. */
        boolean isExclusive() {
            return this != SOURCE && this != FILE;
        }
    }

    static RequestCheck of(Subject subject, TextPattern pattern) {
        return new RequestCheck(subject, "", pattern);
    }

    static RequestCheck source(List<String> blocks) {
        return of(Subject.SOURCE, TextPattern.oneOf(blocks, false));
    }

    boolean isAbout(RequestCheck other) {
        return subject == other.subject && name.equalsIgnoreCase(other.name);
    }

    boolean implies(RequestCheck other) {
        return isAbout(other) && pattern.implies(other.pattern);
    }

    boolean excludes(RequestCheck other) {
        return isAbout(other) && subject.isExclusive() && pattern.excludes(other.pattern);
    }

    /** Whether one {@code match} can hold both. */
    boolean fitsBeside(RequestCheck other) {
        return !isAbout(other)
                || (subject == Subject.PATH
                        && pattern.kind() != other.pattern.kind()
                        && !pattern.ignoreCase()
                        && !other.pattern.ignoreCase());
    }

    void writeTo(Mapping match) {
        Object values = Mapping.oneOrList(pattern.values());
        switch (subject) {
            case HOST -> match.put(pattern.kind() == Kind.REGEX ? "host-regex" : "host", values);
            case METHOD -> match.put("method", values);
            case SOURCE -> match.put("source", values);
            case PATH -> writePath(match);
            case FILE -> match.put("file-exists", values);
            case HEADER, HEADER_COPY, QUERY, RAW -> {
                String key =
                        pattern.kind() == Kind.REGEX ? "regex" : pattern.kind() == Kind.PREFIX ? "prefix" : "equals";
                Mapping condition = Mapping.of(key, values).put("ignore-case", pattern.ignoreCase() ? true : null);
                match.child(subject == Subject.QUERY ? "query" : subject == Subject.RAW ? "raw" : "headers")
                        .put(name, pattern.isFinite() ? values : condition);
            }
        }
    }

    private void writePath(Mapping match) {
        if (pattern.kind() == Kind.EQUALS) {
            match.put(
                    "path",
                    Mapping.oneOrList(pattern.values().stream()
                            .map(path -> "=" + literal(path))
                            .toList()));
        } else if (pattern.kind() == Kind.PREFIX) {
            match.put("path-prefix", literal(pattern.value()));
        } else {
            match.put("path-regex", pattern.value());
        }
        if (pattern.ignoreCase()) {
            match.put("ignore-case", true);
        }
    }

    /** On a protected route, a plain asterisk would stand for any text. */
    private static String literal(String path) {
        return NginxText.encode(path).replace("*", "%2A");
    }
}
