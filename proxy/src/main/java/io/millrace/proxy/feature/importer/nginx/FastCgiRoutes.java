package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.FileAttempt;
import io.millrace.proxy.feature.importer.nginx.ScriptSearch.Call;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the action {@code fastcgi} for a flow that runs a script, with the files that it has looked for first. */
@NullMarked
final class FastCgiRoutes {

    private static final int MAX_INDEX_NAMES = 7;
    private static final List<String> DIFFERENCES = List.of(
            "hidden files and PHP source count as missing, and a missing script gets Millrace's 404. A POST to a"
                    + " missing file gets 405 unless a script takes it",
            "a guard on a script also covers its PATH_INFO and the directory whose index it is. A refused request"
                    + " may get another of the statuses 400, 403 and 404",
            "SCRIPT_NAME ends at the first .php, and a path with a second one may count as missing. Scripts get all"
                    + " standard parameters but PATH_TRANSLATED, the client's query once, a path in the query"
                    + " percent-encoded, and REMOTE_USER only after a login. DOCUMENT_ROOT has its links resolved,"
                    + " and HTTP_HOST keeps its case");

    private FastCgiRoutes() {}

    /** The end of an {@code index} that serves the flow's files and runs its script for the rest; null if none does. */
    static @Nullable String frontController(RequestFlow flow, Call call) {
        List<NginxText> names = flow.files.stream()
                .flatMap(it -> it.names().stream())
                .distinct()
                .toList();
        NginxText first = flow.bindings.query();
        String query = first.render(part -> switch (part) {
            case NginxText.Literal(String text) when text.matches("[!\"%-~]+") -> text;
            case NginxText.Rest(String prefix) when prefix.length() <= 1 -> prefix.isEmpty() ? "/$1" : "$1";
            default -> null;
        });
        boolean isPlain = names.size() == 1 && "".equals(names.getFirst().replacedPrefix());
        if (query == null || !isPlain || flow.files.stream().anyMatch(FileAttempt::extendsNames)) {
            return null;
        }
        String rest = (call.path().constant() == null ? "/$1" : "") + (query.isEmpty() ? "" : "?" + query);
        return call.isFixed() && call.path().start().endsWith(".php")
                ? call.path().start() + rest
                : null;
    }

    static boolean write(RouteDraft draft, Call call) {
        RequestFlow flow = draft.flow();
        String front = frontController(flow, call);
        NginxUri sent = new NginxUri(call.path(), flow.bindings.query(), true);
        boolean isAsRequested =
                sent.path().equals(NginxText.PATH) && sent.query().equals(NginxText.EMPTY);
        Mapping rewrite = front != null || isAsRequested ? new Mapping() : sent.toRegexRewrite();
        if (rewrite == null) {
            return draft.refuse(draft.end().directive(), "the script's target needs a rewrite by hand; write one");
        }
        String script = call.isFixed() ? call.path().start() : ".php";
        String own = script.endsWith(".php") ? call.root() : null;
        String root =
                front == null ? own : flow.files.getFirst().names().getFirst().start();
        Mapping action = draft.route().child("fastcgi");
        if (root != null) {
            action.child("root")
                    .put("directory", root)
                    .put("follow-links", draft.scope().isOn("disable_symlinks") ? null : true)
                    .put("optional", StaticRoutes.optional(List.of(root)));
        }
        action.put("remote-root", call.directory().equals(root) ? null : call.directory() + "/");
        action.put("index", front != null ? index(draft, front) : call.isFixed() ? "=" + script : call.fallback());
        for (FileAttempt attempt : flow.files) {
            RouteGuards.refuseSkipped(
                    draft, attempt.scope(), flow.files.getFirst().scope());
            if (front == null) {
                noteSkipped(draft, attempt);
            } else if (!flow.leavesIndexToScript && !new File(root + script).isFile()) {
                draft.context()
                        .out()
                        .needsAction(attempt.directive(), "the script must be among the files; an empty one will do");
            }
        }
        DIFFERENCES.forEach(difference -> draft.differsInGeneral(draft.end().directive(), difference));
        boolean isComplete = ProxyRoutes.write(draft) && FastCgiParameters.write(draft, action);
        draft.route().put("rewrite", rewrite.isEmpty() ? null : rewrite);
        return isComplete;
    }

    /** A route that rewrites the path to a script cannot look for the requested file. */
    private static void noteSkipped(RouteDraft draft, FileAttempt attempt) {
        String root = attempt.names().getFirst().start();
        String text = "these requests go to the script even if their file exists";
        if (draft.flow().requests().patterns(RequestCheck.Subject.PATH).stream()
                .anyMatch(path -> new File(root).exists() && !new File(root + path.head()).exists())) {
            draft.differs(attempt.directive(), text);
        } else {
            draft.context().out().needsAction(attempt.directive(), draft.route(), text + "; add a static route before");
        }
    }

    private static Object index(RouteDraft draft, String front) {
        RequestFlow flow = draft.flow();
        FileAttempt first = flow.files.getFirst();
        // A location's "if (!-e $request_filename)" finds directories too.
        boolean triesDirectories = !first.index().isEmpty()
                || first.scope().own("if").stream().anyMatch(it -> it.text().contains("!-e "));
        List<String> names =
                triesDirectories && StaticRoutes.hasDirectories(flow) ? FileSearch.index(first.scope()) : List.of();
        List<String> everywhere = names.stream()
                .filter(name -> new IndexScripts(draft.context(), flow, name)
                        .find().stream().anyMatch(it -> IndexScripts.isAlike(it, draft.end())))
                .toList();
        List<String> index = new ArrayList<>();
        for (String name : names) {
            boolean isOnlyScript = everywhere.isEmpty() && (front + "?").contains("/" + name + "?");
            boolean isFile = !name.endsWith(".php") && StaticRoutes.isPlainFile(draft, name);
            if (index.size() < MAX_INDEX_NAMES && (everywhere.contains(name) || isOnlyScript || isFile)) {
                index.add(name);
            }
            List<RequestFlow> scripts = StaticRoutes.indexEnds(draft.context(), flow, name, "any/").stream()
                    .map(FlowEnding::flow)
                    .filter(it -> it.script != null && it.redirects == 1)
                    .toList();
            if (!everywhere.contains(name)
                    && scripts.stream()
                            .anyMatch(it -> !front.startsWith(it.path().start()))) {
                draft.context().out().needsAction(first.directive(), IndexScripts.NOT_ALIKE);
                // nginx does not go on to a later name where it denies this one.
                break;
            } else if (!index.contains(name) || scripts.stream().anyMatch(it -> !RouteGuards.addsNothing(it, flow))) {
                draft.differs(first.directive(), "an index file that another location handles or guards is not served");
            }
        }
        index.add(flow.leavesIndexToScript ? "off" : everywhere.isEmpty() ? "=" + front : front);
        if (!names.isEmpty()) {
            draft.differsInGeneral(
                    first.directive(), "a directory without an index counts as missing, and gets no 301 or 403");
        }
        return Mapping.oneOrList(index);
    }
}
