package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.nginx.RequestFlow.FileAttempt;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import io.millrace.proxy.feature.importer.nginx.ServerLocations.Modifier;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives an index or fallback page the headers of its own location, as for the index.html of a single-page application.
 * A route cannot test which file it serves, so the paths that usually lead to the page get a route of their own.
 */
@NullMarked
final class IndexPages {

    static final TextPattern DIRECTORY = Objects.requireNonNull(TextPattern.regex("/$", false));
    private static final TextPattern NO_EXTENSION = Objects.requireNonNull(TextPattern.regex("/[^./]*$", false));

    /** How many of a flow's requests get the page. */
    enum Share {
        NONE,
        SOME,
        MOST
    }

    record Page(NginxScope location, Share share) {}

    private IndexPages() {}

    static List<RequestFlow> split(NginxContext context, FlowEnding end) {
        RequestFlow flow = end.flow();
        if (end.kind() != FlowEnding.Kind.FILES
                || flow.files.isEmpty()
                || !flow.files.get(0).path().equals(NginxText.PATH)) {
            return List.of(flow);
        }
        FileAttempt first = flow.files.get(0);
        FileAttempt last = flow.files.get(flow.files.size() - 1);
        boolean isFallback = last.path().constant() != null && hasOtherHeaders(last.scope(), first.scope());
        boolean isRegex = ServerLocations.modifier(first.scope()) == Modifier.REGEX;
        String directory = ServerLocations.name(first.scope()).replaceFirst("/?$", "/");
        NginxScope page = isFallback
                ? last.scope()
                : isRegex
                                || !flow.requests().patterns(RequestCheck.Subject.PATH).stream()
                                        .allMatch(path -> path.accepts(directory))
                        ? null
                        : indexLocation(context, flow, directory);
        if (page == null || !hasOtherHeaders(page, first.scope())) {
            return List.of(flow);
        }
        flow.page = new Page(page, Share.SOME);
        if (isRegex
                || (isFallback && first.extendsNames())
                || (ResponseEdits.isPrivate(first.scope()) && !ResponseEdits.isPrivate(page))) {
            return List.of(flow);
        }
        TextPattern paths = isFallback
                ? NO_EXTENSION
                : ServerLocations.modifier(page) == Modifier.EXACT ? TextPattern.equalTo(directory) : DIRECTORY;
        Split split = flow.split(RequestCheck.of(RequestCheck.Subject.PATH, paths));
        split.yes().forEach(each -> each.page = new Page(page, Share.MOST));
        split.no().forEach(each -> each.page = new Page(page, isFallback ? Share.SOME : Share.NONE));
        return Stream.concat(split.yes().stream(), split.no().stream()).toList();
    }

    private static @Nullable NginxScope indexLocation(NginxContext context, RequestFlow flow, String directory) {
        return flow.files.get(0).index().stream()
                .flatMap(name -> RequestPhases.probe(context, flow, directory + name).stream())
                .filter(end -> StaticRoutes.fixedFile(end) != null)
                .map(end -> end.flow().files.get(0).scope())
                .filter(scope -> scope.block().name().equals("location"))
                .findFirst()
                .orElse(null);
    }

    private static boolean hasOtherHeaders(NginxScope one, NginxScope other) {
        return ServerLocations.location(one) != ServerLocations.location(other)
                && Stream.of("add_header", "expires")
                        .anyMatch(name -> !one.all(name).equals(other.all(name)));
    }
}
