package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.FileAttempt;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import io.millrace.proxy.feature.importer.nginx.ServerLocations.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Maps paths to file names by {@code root} and {@code alias}. */
@NullMarked
final class FileSearch {

    private static final NginxText SLASH = NginxText.of("/");

    private static final String SUFFIX = "[./]\\w[\\w.-]{0,200}";

    private FileSearch() {}

    /** False for the names that people give {@code try_files} only to reach its last argument. */
    static boolean mayExist(NginxText path) {
        String name = path.constant();
        return name == null || (name.matches("/?[\\w./${}-]+\\.\\w+|/") && !name.matches("(?i).*no[nt]?.?exist.*"));
    }

    /**
     * Adds an attempt for these paths to the flow. A path that ends with a slash stands for the index files.
     *
     * @param hasFallback whether nginx goes on to another location if no file exists
     * @return whether the attempt ends with a fixed file, which is taken to exist
     */
    static boolean add(
            NginxContext context, RequestFlow flow, Directive directive, List<NginxText> paths, boolean hasFallback) {
        List<NginxText> names = new ArrayList<>();
        Set<String> index = new LinkedHashSet<>();
        Map<NginxText, List<String>> suffixes = new HashMap<>();
        boolean triesRequested = false;
        for (int i = 0; i < paths.size(); i++) {
            NginxText path = hasFallback && flow.path().equals(NginxText.PATH) ? withRest(paths.get(i)) : paths.get(i);
            if (path.constant() == null && path.end().matches(SUFFIX + "/")) {
                continue;
            }
            String suffix = path.constant() == null && path.end().matches("/|" + SUFFIX) ? path.end() : "";
            boolean isFixed = path.constant() != null && !path.equals(flow.path());
            if (isFixed && triesRequested && flow.path().constant() != null) {
                continue;
            }
            if (isFixed && !triesRequested && (hasFallback || !isFixedList(paths.subList(i, paths.size())))) {
                if (extendsRequestedName(directive, flow, path)) {
                    context.out()
                            .differs(
                                    directive,
                                    "for an exact location or an index file, only $uri itself is looked for");
                } else {
                    context.out()
                            .refusedGuard(
                                    directive,
                                    "a fixed file before the requested one, such as a maintenance page, needs a root with a fixed, absolute name; write one");
                }
                continue;
            }
            if (isFixed && hasFallback) {
                context.out()
                        .needsAction(
                                directive,
                                "the fixed file is taken to exist, so no request reaches the named location; if it does not, delete it from this line");
            }
            triesRequested |= !isFixed;
            if (suffix.equals("/")) {
                index.addAll(index(flow.scope));
            }
            NginxText name =
                    fileName(context, flow, Objects.requireNonNullElse(path.without(NginxText.of(suffix)), path));
            if (name.constant() == null) {
                suffixes.computeIfAbsent(name, first -> new ArrayList<>()).add(suffix);
            }
            boolean isDirectory = name.constant() != null
                    && name.end().endsWith("/")
                    && !index(flow.scope).isEmpty();
            names.add(isDirectory ? name.plus(NginxText.of(index(flow.scope).get(0))) : name);
        }
        if (!names.isEmpty()) {
            flow.files = RequestFlow.plus(
                    flow.files,
                    new FileAttempt(
                            directive,
                            flow.scope,
                            flow.path(),
                            names.stream().distinct().toList(),
                            List.copyOf(index),
                            suffixes));
        }
        return !names.isEmpty()
                && names.get(names.size() - 1).constant() != null
                && names.get(names.size() - 1).end().matches(".*\\.\\w+");
    }

    /** Replaces a group that is all after a prefix, as in {@code ^/client/(.*\.js)$}, so that strip-prefix can apply. */
    private static NginxText withRest(NginxText path) {
        if (path.afterStart().size() == 1
                && path.afterStart().get(0) instanceof NginxText.Group group
                && group.number() == 1) {
            String tail = Pcre.tail(group.regex());
            if (!Pcre.head(group.regex()).isEmpty()
                    && tail.matches("\\([^?].*\\)\\$")
                    && Pcre.compile(tail.substring(1, tail.length() - 2)) != null) {
                return NginxText.of(path.start()).plus(NginxText.PATH.after(Pcre.head(group.regex())));
            }
        }
        return path;
    }

    /** Whether the path comes from an argument such as $uri/index.html, and is fixed only because $uri is known. */
    static boolean extendsRequestedName(Directive directive, RequestFlow flow, NginxText path) {
        String uri = flow.path().constant();
        return uri != null
                && directive.args().stream()
                        .anyMatch(arg -> arg.startsWith("$uri")
                                && arg.replace("$uri", uri).equals(path.constant()));
    }

    private static boolean isFixedList(List<NginxText> paths) {
        return paths.stream().allMatch(path -> path.constant() != null);
    }

    static List<String> index(NginxScope scope) {
        List<Directive> index = scope.all("index");
        return index.isEmpty()
                ? List.of("index.html")
                : index.stream()
                        .flatMap(each -> each.readAll().stream())
                        .map(name -> name.replaceFirst("^/(?=[^/]+$)", ""))
                        .toList();
    }

    /** Unknown without a {@code root}, or with one that depends on more than the path. */
    static NginxText fileName(NginxContext context, RequestFlow flow, NginxText path) {
        NginxScope owner = flow.scope.owner("root", "alias");
        Directive root = owner.find("root", "alias");
        if (root == null) {
            return NginxText.UNKNOWN;
        }
        RequestFlow probe = flow.probe("");
        probe.bindings = flow.bindings;
        List<Valued> values = context.variables().resolve(probe, root.arg(0));
        NginxText directory = values.size() == 1 ? values.get(0).text() : NginxText.UNKNOWN;
        if (root.name().equals("root")) {
            return Objects.requireNonNullElse(directory.without(SLASH), directory)
                    .plus(path);
        }
        if (ServerLocations.modifier(owner) == Modifier.REGEX) {
            return path.equals(flow.path()) ? directory : directory.plus(path);
        }
        String location = ServerLocations.name(owner);
        if (ServerLocations.modifier(owner) == Modifier.EXACT && path.equals(flow.path())) {
            return directory;
        }
        boolean inLocation = path.constant() == null || (path.start().startsWith(location) && path.equals(flow.path()));
        NginxText rest = inLocation ? path.after(location) : path;
        // An alias that repeats its location must not turn into the root directory.
        return directory.plus(rest).equals(NginxText.PATH)
                ? new NginxText(Stream.concat(directory.parts().stream(), rest.parts().stream())
                        .toList())
                : directory.plus(rest);
    }
}
