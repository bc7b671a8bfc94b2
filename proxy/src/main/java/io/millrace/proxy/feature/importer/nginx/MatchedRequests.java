package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.RequestCheck.Subject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The requests that one {@code match} takes: those that pass all of {@code must} and none of {@code mustNot}. */
@NullMarked
record MatchedRequests(List<RequestCheck> must, List<RequestCheck> mustNot) {

    static final MatchedRequests ALL = new MatchedRequests(List.of(), List.of());

    /** The requests that also pass the check; null if no {@code match} can say that. */
    @Nullable
    MatchedRequests and(RequestCheck check) {
        RequestCheck narrowed = check;
        List<RequestCheck> checks = new ArrayList<>();
        for (RequestCheck old : must) {
            TextPattern listed = old.pattern().isFinite() ? old.pattern() : narrowed.pattern();
            if (old.isAbout(check) && check.subject().isExclusive() && listed.isFinite()) {
                List<String> common = listed.values().stream()
                        .filter(old.pattern()::accepts)
                        .filter(narrowed.pattern()::accepts)
                        .toList();
                if (common.isEmpty()) {
                    return null;
                }
                narrowed = new RequestCheck(check.subject(), check.name(), TextPattern.oneOf(common, false));
            } else if (!check.implies(old)) {
                if (!check.fitsBeside(old)) {
                    return null;
                }
                checks.add(old);
            }
        }
        checks.add(narrowed);
        checks.sort(Comparator.comparing(RequestCheck::subject));
        return new MatchedRequests(
                checks, mustNot.stream().filter(not -> !check.excludes(not)).toList());
    }

    MatchedRequests andNot(RequestCheck check) {
        return new MatchedRequests(
                must, Stream.concat(mustNot.stream(), Stream.of(check)).toList());
    }

    /** Whether this provably has all requests of the other. */
    boolean covers(MatchedRequests other) {
        return must.stream().allMatch(check -> other.must.stream().anyMatch(given -> given.implies(check)))
                && mustNot.stream().allMatch(other::rejects);
    }

    /** Whether provably no request is in both. */
    boolean excludes(MatchedRequests other) {
        return other.must.stream().anyMatch(this::rejects) || must.stream().anyMatch(other::rejects);
    }

    private boolean rejects(RequestCheck check) {
        return must.stream().anyMatch(check::excludes) || mustNot.stream().anyMatch(check::implies);
    }

    List<TextPattern> patterns(Subject subject) {
        return must.stream()
                .filter(check -> check.subject() == subject)
                .map(RequestCheck::pattern)
                .toList();
    }

    /** The text that {@code rewrite.prefix} replaces on a route with this match; null if the key cannot be used. */
    @Nullable
    String replacedPrefix() {
        List<TextPattern> paths = patterns(Subject.PATH);
        if (paths.size() != 1) {
            return paths.isEmpty() ? "" : null;
        }
        TextPattern path = paths.get(0);
        boolean isOnePath =
                path.isFinite() && path.values().size() == 1 && !path.value().endsWith("/");
        return isOnePath || path.kind() == TextPattern.Kind.PREFIX ? path.value() : null;
    }

    /** The value of {@code match}; null for all requests. */
    @Nullable
    Mapping toMatch() {
        Mapping match = new Mapping();
        must.forEach(check -> check.writeTo(match));
        List<Mapping> nots = new ArrayList<>();
        for (RequestCheck check : mustNot) {
            nots.add(new Mapping());
            check.writeTo(nots.get(nots.size() - 1));
        }
        match.put("not", nots.isEmpty() ? null : Mapping.oneOrList(nots));
        return match.isEmpty() ? null : match;
    }
}
