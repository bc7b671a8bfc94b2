package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.FlowEnding.Kind;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.FileAttempt;
import java.io.File;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the action {@code static} for a flow that has looked for files, with what it does for missing ones. */
@NullMarked
final class StaticRoutes {

    private static final String FILE_NAME = "\\w[\\w.~-]{0,254}";
    private static final int MAX_ITEMS = 8;

    private final RouteDraft draft;
    private final RequestFlow flow;
    private final FileAttempt first;
    private final Mapping files = new Mapping();
    private final Set<String> suffixes = new LinkedHashSet<>();

    private StaticRoutes(RouteDraft draft) {
        this.draft = draft;
        this.flow = draft.flow();
        this.first = flow.files.get(0);
    }

    static boolean write(RouteDraft draft) {
        return new StaticRoutes(draft).write();
    }

    /** The one file that nginx serves at this end of a probe; null if it does something else. */
    static @Nullable String fixedFile(FlowEnding end) {
        return end.kind() == Kind.FILES && !end.flow().files.isEmpty()
                ? end.flow().files.get(0).names().get(0).constant()
                : null;
    }

    /** The value of {@code optional}: nginx starts without its directories. */
    static @Nullable Boolean optional(List<String> roots) {
        return roots.stream().allMatch(root -> root.startsWith("/") && new File(root).isDirectory()) ? null : true;
    }

    private boolean write() {
        FlowEnding end = draft.end();
        boolean forwards = end.kind() == Kind.PROXY;
        Directive root = first.scope().find("root", "alias");
        if (root == null) {
            draft.alwaysDiffers(flow.server.scope().block());
            return forwards ? ProxyRoutes.write(draft) : ReturnRoutes.write(draft);
        }
        NginxText name = first.names().get(0);
        ProxyTarget backend = forwards ? ProxyRoutes.target(draft) : null;
        NginxUri sent = backend == null ? null : backend.sent(flow);
        NginxText path = forwards ? (sent == null ? NginxText.PATH : sent.path()) : pathBelowRoot(name);
        if (forwards && path.equals(NginxText.of("/").plus(first.path()))) {
            // A doubled slash names the same file.
            path = first.path();
        }
        String stripped = forwards && path.equals(NginxText.PATH) ? name.replacedPrefix() : null;
        if (stripped != null && stripped.matches("(?:/" + FILE_NAME + "){1,4}/?")) {
            files.put("strip-prefix", stripped.replaceFirst("/$", ""));
            path = NginxText.of(stripped.endsWith("/") ? "/" : "").plus(new NginxText(name.afterStart()));
        }
        List<String> roots = roots(path);
        Mapping rewrite = path.equals(NginxText.PATH)
                ? new Mapping()
                : new NginxUri(path, NginxText.EMPTY, true).toRewrite(flow.requests());
        if (forwards && roots.isEmpty()) {
            draft.context()
                    .out()
                    .refused(
                            first.directive(),
                            "the files and the backend need different paths, so all"
                                    + " requests go to the backend; split the route by hand");
            return ProxyRoutes.write(draft);
        }
        if (roots.isEmpty() || rewrite == null || suffixes.size() > MAX_ITEMS) {
            return draft.refuse(
                    root, "the file name depends on more than the path; write a static route for each directory");
        }
        draft.route().put("static", files.put("root", Mapping.oneOrList(roots)));
        flow.files.forEach(attempt -> RouteGuards.refuseSkipped(draft, attempt.scope(), first.scope()));
        if (!suffixes.isEmpty() && !suffixes.equals(Set.of("", "/"))) {
            files.put("suffixes", List.copyOf(suffixes));
            suffixes.stream().filter(suffix -> suffix.length() > 1).forEach(this::refuseIfHidden);
        }
        index();
        if (forwards) {
            if (!ProxyRoutes.write(draft)) {
                return false;
            }
            files.put("else", draft.route().get("pool"));
            draft.route().put("pool", null);
        } else {
            draft.route().put("rewrite", rewrite.isEmpty() ? null : rewrite);
            fallback(roots.get(0));
        }
        files.put(
                        "precompressed",
                        Stream.of("gzip_static", "brotli_static")
                                        .filter(first.scope()::isOn)
                                        .toList()
                                        .isEmpty()
                                ? null
                                : true)
                .put("follow-links", first.scope().isOn("disable_symlinks") ? null : true)
                .put(
                        "optional",
                        optional(
                                files.get("fallback-root") instanceof String other
                                        ? RequestFlow.plus(roots, other)
                                        : roots));
        if (!roots.get(0).matches("(?s)/.*|\\$\\{.*")) {
            draft.context()
                    .out()
                    .needsAction(
                            root,
                            draft.route(),
                            "this directory is relative to the Millrace file; write its full name");
        }
        draft.alwaysDiffers(root);
        return true;
    }

    /** nginx serves a name with a suffix even if its location denies it, and Millrace does not. */
    private void refuseIfHidden(String suffix) {
        String path = ServerLocations.name(first.scope()).replaceFirst("/?$", "/") + "page" + suffix;
        if (ServerLocations.modifier(first.scope()) != ServerLocations.Modifier.REGEX
                && RequestPhases.probe(draft.context(), flow, path).stream()
                        .anyMatch(end -> !isIn(end.flow(), first.scope())
                                && (end.flow().scope.find("internal") != null
                                        || (end.flow().files.isEmpty() && end.status() >= 400)
                                        || !RouteGuards.addsNothing(end.flow(), flow)))) {
            draft.context()
                    .out()
                    .refused(
                            first.directive(),
                            "another location guards the names with " + suffix
                                    + ", so these files are not served; let it redirect instead");
        }
    }

    /** The path to append to a root: the request's own if that will do, or else the end of the file's name. */
    private NginxText pathBelowRoot(NginxText name) {
        if (NginxText.PATH.parts().equals(name.afterStart())) {
            return NginxText.PATH;
        }
        if (first.path().constant() == null && directory(name, first.path()) != null) {
            return first.path();
        }
        String start = name.start();
        return new NginxText(Stream.concat(
                        NginxText.of(start.substring(Math.max(0, start.lastIndexOf('/')))).parts().stream(),
                        name.afterStart().stream())
                .toList());
    }

    /** The directory that gives this file name when the path is appended; null if there is none. */
    private @Nullable String directory(NginxText name, NginxText path) {
        if (!name.afterStart().equals(path.afterStart())
                || !name.start().endsWith(path.start())
                || (name.start().isEmpty()
                        && flow.files.stream()
                                .anyMatch(
                                        each -> !each.scope().value("root", "").equals("/")))) {
            return null;
        }
        String directory = name.start()
                .substring(0, name.start().length() - path.start().length())
                .replaceFirst("/+$", "");
        return directory.isEmpty() ? "/" : directory;
    }

    private List<String> roots(NginxText path) {
        Map<String, Set<String>> roots = new LinkedHashMap<>();
        for (FileAttempt attempt : flow.files) {
            for (NginxText name : attempt.names()) {
                String directory = directory(name, path);
                if (directory != null && roots.size() < MAX_ITEMS) {
                    List<String> own = attempt.suffixes().getOrDefault(name, List.of("", "/"));
                    roots.computeIfAbsent(directory, key -> new HashSet<>()).addAll(own);
                    suffixes.addAll(own);
                } else if (name.constant() == null && attempt.scope().find("root", "alias") != null) {
                    draft.context()
                            .out()
                            .refused(
                                    attempt.directive(),
                                    "only names that add a directory or a suffix to the path are looked for; add a route for the others");
                }
            }
        }
        if (suffixes.contains("") && roots.values().stream().anyMatch(own -> !own.contains(""))) {
            draft.refuse(
                    first.directive(),
                    "nginx serves only some files of a directory here, and Millrace would serve all; check that they are public");
        }
        return List.copyOf(roots.keySet());
    }

    /** nginx finds the location of an index file anew, so one that a script or a guard would take must not be served. */
    private void index() {
        if (first.names().get(0).constant() != null || !suffixes.contains("/") || !hasDirectories(flow)) {
            return;
        }
        List<String> index = new ArrayList<>();
        for (String name : first.index()) {
            if (index.size() < MAX_ITEMS && isPlainFile(draft, name)) {
                index.add(name);
            } else if (!flow.leavesIndexToScript
                    && indexEnds(draft.context(), flow, name, "").stream()
                            .anyMatch(end -> end.flow().script != null && end.flow().redirects == 1)) {
                draft.context().out().needsAction(first.directive(), IndexScripts.NOT_ALIKE);
                break;
            } else if (!flow.leavesIndexToScript || !name.endsWith(".php")) {
                draft.differs(
                        Objects.requireNonNullElse(first.scope().find("index"), first.directive()),
                        "an index file that another location handles or guards is not served");
            }
        }
        files.put("index", index.equals(List.of("index.html")) ? null : index);
    }

    static boolean hasDirectories(RequestFlow flow) {
        return flow.requests().patterns(RequestCheck.Subject.PATH).stream().noneMatch(path -> path.rejectsAll("", "/"));
    }

    /** What nginx does with this index in samples of the flow's directories. */
    static List<FlowEnding> indexEnds(NginxContext context, RequestFlow flow, String name, String below) {
        return directories(flow, name, below).stream()
                .flatMap(directory -> RequestPhases.probe(context, flow, directory + name).stream())
                .toList();
    }

    /** Samples of the flow's directories. {@code below} follows its first. */
    static List<String> directories(RequestFlow flow, String name, String... below) {
        List<TextPattern> own = flow.requests().patterns(RequestCheck.Subject.PATH);
        String start = own.stream()
                .map(TextPattern::head)
                .max(Comparator.naturalOrder())
                .orElse("")
                .replaceFirst("/?$", "/");
        Set<String> directories = new LinkedHashSet<>();
        Stream.of(below).forEach(each -> directories.add(start + each));
        own.forEach(pattern -> directories.add(pattern.sampleDirectory()));
        for (ServerLocations.Choice choice : flow.server.locations().choices()) {
            for (TextPattern pattern : choice.must()) {
                String directory = pattern.sampleDirectory();
                if (directory.startsWith(start) && pattern.accepts(directory + name) && !pattern.accepts(directory)) {
                    directories.add(directory);
                }
            }
        }
        directories.removeIf(directory ->
                !directory.startsWith(start) || own.stream().anyMatch(pattern -> !pattern.accepts(directory)));
        return List.copyOf(directories);
    }

    static boolean isPlainFile(RouteDraft draft, String name) {
        return name.matches(FILE_NAME) && new StaticRoutes(draft).isPlainFile(name);
    }

    private boolean isPlainFile(String name) {
        List<FlowEnding> all = indexEnds(draft.context(), flow, name, "");
        if (all.isEmpty()) {
            // No sample of this route's paths is known, so only the name can tell.
            return !name.matches(".*\\.(?:php\\d?|cgi|pl|py)");
        }
        List<FlowEnding> ends =
                all.stream().filter(end -> !isIn(end.flow(), first.scope())).toList();
        ends.stream().filter(end -> end.kind() == Kind.FILES).forEach(end -> noteHeaders(end.flow().scope));
        return ends.stream().allMatch(end -> end.kind() == Kind.FILES && RouteGuards.addsNothing(end.flow(), flow));
    }

    private static boolean isIn(RequestFlow probe, NginxScope scope) {
        NginxScope entered =
                probe.files.isEmpty() ? probe.scope : probe.files.get(0).scope();
        return ServerLocations.location(entered) == ServerLocations.location(scope);
    }

    private void fallback(String root) {
        FlowEnding end = draft.end();
        FileAttempt last = flow.files.get(flow.files.size() - 1);
        NginxText name = last.names().get(last.names().size() - 1);
        String fixed = name.equals(first.names().get(0)) ? null : name.constant();
        if (end.kind() == Kind.FILES && fixed != null) {
            String below = fixed.replaceAll("/+", "/").startsWith(root + "/")
                    ? fixed.replaceAll("/+", "/").substring(root.length())
                    : "";
            if (below.isEmpty() && fixed.lastIndexOf('/') > 0) {
                below = fixed.substring(fixed.lastIndexOf('/'));
                files.put("fallback-root", fixed.substring(0, fixed.lastIndexOf('/')));
            }
            if (below.matches("(?:/" + FILE_NAME + "){1,32}")) {
                files.put("fallback", below);
                noteHeaders(last.scope());
            } else {
                files.put("fallback-root", null);
                draft.context().out().refused(first.directive(), "the fallback needs a plain file name; correct it");
            }
        } else if (end.status() < 400 && end.status() != 204) {
            draft.context()
                    .out()
                    .refused(
                            first.directive(),
                            "a missing file can lead to a file or a pool, and here gets 404; use one of those");
        } else if (end.status() != 404) {
            draft.differs(first.directive(), "a missing file gets 404");
        }
    }

    private void noteHeaders(NginxScope other) {
        RouteGuards.refuseSkipped(draft, other, first.scope());
        if (!other.all("types").equals(first.scope().all("types"))) {
            FileTypes.refuseIfRestricted(draft, other);
        }
        Directive own = other.find("add_header", "expires");
        if (own != null && !flow.isPage(other) && !own.equals(first.scope().find("add_header", "expires"))) {
            draft.differs(own, "does not apply to the file when it is served as an index or fallback");
        }
    }
}
