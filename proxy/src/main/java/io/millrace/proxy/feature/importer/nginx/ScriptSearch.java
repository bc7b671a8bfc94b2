package io.millrace.proxy.feature.importer.nginx;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the script for the requests of a location with {@code fastcgi_pass}, and adds their endings. A {@code fastcgi}
 * route runs any script that a path names and serves any other file, so it gets no request for which nginx does not.
 */
@NullMarked
record ScriptSearch(NginxContext context, NginxScope scope, Directive pass, List<FlowEnding> ends) {

    /**
     * @param directory the root as the FastCGI server sees it
     * @param root where to look for the script; null if only the server does
     * @param path below the root, with any PATH_INFO
     * @param fallback the script that runs if that one is missing; "off" for none
     */
    record Call(String directory, @Nullable String root, NginxText path, String fallback) {

        Call to(NginxText other) {
            return new Call(directory, root, other, fallback);
        }

        /** Whether the start of the path is the script, for all requests. */
        boolean isFixed() {
            boolean hasPathInfo = path.start().endsWith(".php") && "".equals(path.replacedPrefix());
            return path.start().matches(PATH) && (path.constant() != null || hasPathInfo);
        }
    }

    static final TextPattern SCRIPT = requireNonNull(TextPattern.regex("\\.php(/|$)", false));
    private static final String PATH = "(?:/[\\w-]+)*/\\w[\\w-]*\\.\\w+";

    private static final NginxText NAME = NginxText.of(new NginxText.Variable("fastcgi_script_name"));
    private static final String TESTED = "\\$uri|\\$fastcgi_script_name";
    private static final String ONLY_SCRIPTS = ".*\\\\\\.php(?:\\$|\\((?:\\?:)?(?:/\\|\\$|\\$\\|/)\\))";

    /** The name for whose missing file an {@code if} responds with 404; null if it does something else. */
    static @Nullable String testedBy(Directive condition) {
        String test =
                String.join(" ", NginxConditions.words(condition)).replace("$request_filename", "$document_root$uri");
        String name = test.replaceFirst("^!-f \\$(?:document|realpath)_root", "");
        List<String> block = condition.children().stream().map(Directive::text).toList();
        return !name.equals(test) && name.matches(TESTED) && block.equals(List.of("return 404")) ? name : null;
    }

    /** The name that must exist before nginx forwards; "" for none. */
    private String tested() {
        return Stream.concat(
                        scope.own("try_files").stream().map(each -> each.arg(0)),
                        ServerLocations.location(scope).own("if").stream().map(ScriptSearch::testedBy))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse("");
    }

    void follow(RequestFlow flow) {
        Directive parameter = FastCgiParameters.of(scope).get("SCRIPT_FILENAME");
        String name = (parameter == null ? "" : parameter.arg(1))
                .replace("$realpath_root", "${document_root}")
                .replace("$request_filename", "$document_root$uri")
                .replaceFirst("\\$uri$", "\\$fastcgi_script_name");
        context.variables()
                .resolveEach(flow, List.of("$document_root", name))
                .forEach((each, texts) -> start(each, name, texts));
    }

    private void start(RequestFlow flow, String written, Map<String, NginxText> texts) {
        String root = requireNonNull(texts.get("$document_root")).constant();
        NginxText name = requireNonNull(texts.get(written));
        NginxText beforeScript = name.without(NAME);
        String given = (beforeScript == null ? name : beforeScript).constant();
        String file = given == null ? "" : given.replaceAll("/+", "/");
        String directory = beforeScript != null
                ? file.replaceFirst("/$", "")
                : root != null && file.startsWith(root + "/") ? root : file.replaceFirst("/[^/]*$", "");
        String tested = tested();
        // Without a test, the scripts may be only on the server.
        boolean isHere = !tested.isEmpty()
                || written.contains("${document_root}")
                || (directory.equals(root) && new File(directory).isDirectory());
        Call call = new Call(directory, isHere ? root : null, flow.path(), fallback(flow));
        Call fixed = call.to(NginxText.of(file.substring(directory.length())));
        String split = scope.value("fastcgi_split_path_info", "");
        if (!file.matches("(?:/|\\$\\{)\\P{Cntrl}*") || !scope.peek("alias").isEmpty()) {
            refuse(flow, "it needs a SCRIPT_FILENAME in one absolute root, without alias; write fastcgi by hand");
        } else if (!tested.isEmpty() && (root == null || beforeScript == null || !tested.matches(TESTED))) {
            refuse(flow, "only a test for the requested script can precede it; move try_files to another location");
        } else if (beforeScript == null && fixed.isFixed()) {
            flow.differs(pass, "$fastcgi_script_name and DOCUMENT_URI name the script, not the request's path");
            run(flow, fixed);
        } else if (beforeScript == null || !split.matches("|\\^?\\([^()]*\\.php\\)\\(.*")) {
            refuse(flow, "a script needs a plain name, and PATH_INFO starts after the first .php; correct that");
        } else {
            // The paths in which try_files looks for another file than the first script.
            String unfound = split.isEmpty() || tested.equals("$uri") ? "\\.php/" : "\\.php/(.*\\.php|$)";
            boolean isFirst = !tested.equals("$uri") && split.matches(".*\\?\\\\\\.php.*\\.\\*.*");
            runNamed(flow, call, tested.isEmpty() || isFirst ? null : TextPattern.regex(unfound, false));
        }
    }

    private void runNamed(RequestFlow flow, Call call, @Nullable TextPattern unfound) {
        String location = ServerLocations.name(scope);
        boolean isScript = !flow.keepsPath && location.matches(ONLY_SCRIPTS) && !Pcre.hasAlternatives(location);
        Split scripts = test(flow, isScript ? List.of() : List.of(SCRIPT));
        for (RequestFlow each : scripts.yes()) {
            Split missing = unfound == null ? test(each, List.of()).negated() : test(each, List.of(unfound));
            missing.yes().forEach(lost -> missing(lost, call));
            missing.no().forEach(found -> run(found, call));
        }
        String index = scope.value("fastcgi_index", "");
        String file = requireNonNull(FastCgiParameters.of(scope).get("SCRIPT_FILENAME"))
                .arg(1);
        boolean hasIndex = index.matches("\\w+\\.php") && file.contains("script_name") && !tested().equals("$uri");
        for (RequestFlow each : scripts.no()) {
            Split directories = hasIndex
                    ? test(each, List.of(IndexPages.DIRECTORY))
                    : test(each, List.of()).negated();
            directories.yes().forEach(it -> run(it, call.to(it.path().plus(NginxText.of(index)))));
            for (RequestFlow other : directories.no()) {
                // The location may be nested in one for scripts.
                boolean isForPhp = location.contains("php")
                        || other.requests().patterns(RequestCheck.Subject.PATH).stream()
                                .anyMatch(it -> it.suffixes().contains(".php"));
                if (hasIndex || isForPhp || !call.fallback().equals("off")) {
                    other.differs(pass, "a file whose name does not end with .php counts as missing here");
                    missing(other, call);
                } else {
                    refuse(other, "a path can name only a .php script; give each other one a fixed SCRIPT_FILENAME");
                }
            }
        }
    }

    private Split test(RequestFlow flow, List<TextPattern> patterns) {
        Split split = TextTests.split(flow, flow.path(), patterns, List.of());
        split.unknown().forEach(each -> refuse(each, "the script depends on a rewrite; write its route by hand"));
        return split;
    }

    /** The script of {@code try_files} for a missing one, if this location runs it too. */
    private String fallback(RequestFlow flow) {
        for (Directive tryFiles : flow.path().constant() == null ? scope.own("try_files") : List.<Directive>of()) {
            String rest = String.join(" ", tryFiles.readFrom(1)).replace("$uri/ ", "");
            String script = rest.replaceFirst("(?:(?:\\?|\\$is_args)\\$(?:args|query_string))?(?: =404)?$", "");
            if (script.matches(PATH)
                    && script.endsWith(".php")
                    && RequestPhases.probe(context, flow, script).stream().allMatch(end -> end.flow().scope == scope)) {
                flow.differs(tryFiles, "the fallback for a missing script always gets the client's query");
                return script;
            } else if (!rest.equals("=404")) {
                flow.differs(tryFiles, "a missing script gets 404");
            }
        }
        return "off";
    }

    private void missing(RequestFlow flow, Call call) {
        if (call.fallback().equals("off")) {
            ends.add(new FlowEnding(flow, FlowEnding.Kind.ERROR, pass, 404));
        } else {
            run(flow, call.to(NginxText.of(call.fallback())));
        }
    }

    /** A path that names a script must not run it if it came by way of a search for files. */
    private void run(RequestFlow flow, Call call) {
        flow.script = call;
        boolean mayName = !flow.leavesIndexToScript && FastCgiRoutes.frontController(flow, call) != null;
        Split named = mayName ? flow.split(RequestCheck.of(RequestCheck.Subject.PATH, SCRIPT)) : new Split();
        named.yes().forEach(each -> each.files = List.of());
        named.yes().forEach(each -> ends.add(new FlowEnding(each, FlowEnding.Kind.PROXY, pass, 0)));
        (mayName ? named.no() : List.of(flow))
                .forEach(it -> ends.add(new FlowEnding(it, FlowEnding.Kind.PROXY, pass, 0)));
    }

    private void refuse(RequestFlow flow, String whatToDo) {
        context.out().refusedGuard(pass, whatToDo);
        ends.add(FlowEnding.refused(flow, pass));
    }
}
