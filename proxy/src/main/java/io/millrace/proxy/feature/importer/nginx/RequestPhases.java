package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.nginx.FlowEnding.Kind;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Admission;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import io.millrace.proxy.feature.importer.nginx.ServerLocations.Choice;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Follows a flow through nginx's phases: the server's rewrites, the location, its rewrites, access and content. */
@NullMarked
final class RequestPhases {

    /** nginx's limit for rewrites and internal redirects. */
    private static final int MAX_REDIRECTS = 10;

    private static final long DEFAULT_MAX_BODY = 1 << 20;

    private final NginxContext context;
    private final List<FlowEnding> ends = new ArrayList<>();

    private RequestPhases(NginxContext context) {
        this.context = context;
    }

    static List<FlowEnding> follow(NginxContext context, RequestFlow flow) {
        RequestPhases phases = new RequestPhases(context);
        phases.start(flow);
        return phases.ends;
    }

    /** What nginx does with a path that it requests itself, such as an error page. */
    static List<FlowEnding> probe(NginxContext context, RequestFlow flow, String path) {
        RequestPhases phases = new RequestPhases(context);
        phases.findLocation(flow.probe(path));
        return phases.ends;
    }

    /** What a named location does with any path. */
    static List<FlowEnding> probe(NginxContext context, RequestFlow flow, NginxScope named) {
        RequestPhases phases = new RequestPhases(context);
        RequestFlow probe = flow.detached();
        probe.scope = named;
        phases.runLocation(probe);
        return phases.ends;
    }

    private void start(RequestFlow flow) {
        flow.scope = flow.server.scope();
        flow.keepsPath = false;
        RewriteScript script = new RewriteScript(context, flow, UnaryOperator.identity());
        script.ended.forEach(this::endScript);
        script.rerouted.forEach(this::findLocation);
        script.staying.forEach(this::findLocation);
    }

    private void findLocation(RequestFlow flow) {
        if (mayRedirect(flow)) {
            choose(flow, flow.server.locations().choices(), flow.server.scope());
        }
    }

    private boolean mayRedirect(RequestFlow flow) {
        if (flow.redirects++ > MAX_REDIRECTS) {
            ends.add(new FlowEnding(flow, Kind.ERROR, flow.scope.block(), 500));
        }
        return flow.redirects <= MAX_REDIRECTS + 1;
    }

    private void choose(RequestFlow flow, List<Choice> choices, NginxScope otherwise) {
        NginxText path = flow.path();
        List<RequestFlow> rest = List.of(flow);
        for (int i = 0; i < choices.size() && !rest.isEmpty(); i++) {
            Choice choice = choices.get(i);
            context.limit().spend(10);
            Split split = new Split();
            rest.forEach(each -> split.add(TextTests.split(each, path, choice.must(), choice.mustNot())));
            for (RequestFlow each : split.yes()) {
                choice.must().forEach(pattern -> TextTests.capture(each, path, pattern));
                if (choice.addsSlash()) {
                    if (select(each, choice.scope())) {
                        ends.add(new FlowEnding(each, Kind.ADD_SLASH, each.scope.block(), 301));
                    }
                } else {
                    choose(each, choice.nested(), choice.scope());
                }
            }
            split.unknown()
                    .forEach(each -> refuse(
                            each,
                            each.scope.block(),
                            "a rewrite here leads to a path whose location"
                                    + " depends on the request; write its routes by hand"));
            rest = split.no();
        }
        rest.forEach(each -> enter(each, otherwise));
    }

    /** Returns false if the location is hidden from clients, which ends the flow. */
    private boolean select(RequestFlow flow, NginxScope location) {
        flow.scope = location;
        flow.isRewritten = false;
        if (!flow.isInternal && location.find("internal") != null) {
            ends.add(new FlowEnding(flow, Kind.ERROR, location.block(), 404));
            return false;
        }
        long maxBody = context.values().bytes(location.find("client_max_body_size"), DEFAULT_MAX_BODY);
        flow.maxBody = maxBody == 0 ? flow.maxBody : Math.min(flow.maxBody, maxBody);
        return true;
    }

    private void enter(RequestFlow flow, NginxScope location) {
        if (!select(flow, location)) {
            return;
        }
        if (location == flow.server.scope()) {
            admit(flow);
        } else {
            runLocation(flow);
        }
    }

    private void runLocation(RequestFlow flow) {
        NginxScope location = flow.scope;
        List<RequestFlow> allowed = List.of(flow);
        for (Directive limit : location.own("limit_except")) {
            List<String> methods = limit.args().stream()
                    .map(method -> method.toUpperCase(Locale.ROOT))
                    .flatMap(method -> method.equals("GET") ? Stream.of(method, "HEAD") : Stream.of(method))
                    .distinct()
                    .toList();
            Split split = new Split();
            allowed.forEach(each -> split.add(
                    each.split(RequestCheck.of(RequestCheck.Subject.METHOD, TextPattern.oneOf(methods, false)))));
            for (RequestFlow limited : split.no()) {
                limited.scope = location.enter(limit);
                admit(limited);
            }
            allowed = split.yes();
        }
        for (RequestFlow each : allowed) {
            RewriteScript script = new RewriteScript(context, each, this::tryRequestedFile);
            script.ended.forEach(this::endScript);
            script.rerouted.forEach(this::findLocation);
            script.staying.forEach(this::admit);
        }
    }

    private RequestFlow tryRequestedFile(RequestFlow flow) {
        flow.admissions = RequestFlow.plus(flow.admissions, new Admission(flow.scope, true, true));
        FileSearch.add(context, flow, flow.scope.block(), List.of(flow.path()), true);
        return flow;
    }

    /** A {@code return} of an error may only be a jump, through {@code error_page}. */
    private void endScript(FlowEnding end) {
        if (end.kind() != Kind.RETURN
                || end.directive().args().size() > 1
                || !followErrorPage(end.flow(), end.status(), false)) {
            ends.add(end);
        }
    }

    private void admit(RequestFlow flow) {
        NginxScope scope = flow.scope;
        boolean hasAuth =
                (scope.isOn("auth_basic") && scope.isOn("auth_basic_user_file")) || scope.isOn("auth_request");
        AddressRules rules = new AddressRules(scope, context.out(), context.limit());
        if (hasAuth && scope.value("satisfy", "all").equals("any")) {
            AddressRules.splitByAllowance(flow, scope, (each, allowed) -> {
                each.admissions = RequestFlow.plus(each.admissions, new Admission(scope, false, !allowed));
                content(each);
            });
        } else if (rules.deniesAll()) {
            ends.add(new FlowEnding(flow, Kind.ERROR, scope.block(), 403));
        } else {
            flow.admissions = RequestFlow.plus(flow.admissions, new Admission(scope, true, true));
            content(flow);
        }
    }

    private void content(RequestFlow flow) {
        Directive foreign = KnownDirectives.foreignContent(ServerLocations.location(flow.scope), flow.scope);
        Directive pass = ProxyTarget.directive(flow.scope);
        List<Directive> tryFiles = flow.scope.own("try_files");
        if (foreign != null) {
            ends.add(
                    foreign.name().matches("stub_status|vhost_traffic_status_display")
                            ? new FlowEnding(flow, Kind.ERROR, foreign, 404)
                            : FlowEnding.refused(flow, foreign));
        } else if (pass != null && pass.name().equals("fastcgi_pass")) {
            new ScriptSearch(context, flow.scope, pass, ends).follow(flow);
        } else if (!tryFiles.isEmpty()) {
            tryFiles(flow, tryFiles.get(0), pass != null);
        } else if (pass != null) {
            ends.add(new FlowEnding(flow, Kind.PROXY, pass, 0));
        } else {
            List<NginxText> paths = List.of(flow.path(), flow.path().plus(NginxText.of("/")));
            endFiles(flow, flow.scope.block(), 404, FileSearch.add(context, flow, flow.scope.block(), paths, false));
        }
    }

    private void tryFiles(RequestFlow flow, Directive tryFiles, boolean isProxied) {
        List<String> args = new ArrayList<>(tryFiles.args());
        for (int i = 0; i < args.size() - 1; i++) {
            if (args.get(i).matches("\\$uri(?:\\$is_args)?\\$args/?")) {
                args.set(i, args.get(i).endsWith("/") ? "$uri/" : "$uri");
                flow.differs(tryFiles, "the query is not part of a file's name");
            }
        }
        if (args.size() < 2) {
            refuse(flow, tryFiles, "it needs two arguments; correct it");
            return;
        }
        String last = args.get(args.size() - 1);
        context.variables().resolveEach(flow, args).forEach((each, texts) -> {
            List<NginxText> paths = args.subList(0, args.size() - 1).stream()
                    .map(arg -> Objects.requireNonNull(texts.get(arg)))
                    .filter(FileSearch::mayExist)
                    .toList();
            if (isProxied && !paths.isEmpty()) {
                refuse(
                        each,
                        tryFiles,
                        "nginx forwards only if the file exists; delete this"
                                + " line, or move proxy_pass to a named location");
                return;
            }
            FileTests.splitSearch(
                    context,
                    each,
                    tryFiles,
                    paths,
                    (found, upToFile) -> {
                        FileSearch.add(context, found, tryFiles, upToFile, false);
                        endFiles(found, tryFiles, 404, true);
                    },
                    (missing, others) -> search(missing, tryFiles, others, Objects.requireNonNull(texts.get(last))));
        });
    }

    private void search(RequestFlow flow, Directive tryFiles, List<NginxText> paths, NginxText last) {
        boolean isStatus = last.start().matches("=[2-5][0-9][0-9]");
        boolean isFound =
                FileSearch.add(context, flow, tryFiles, paths, last.start().startsWith("@"));
        if (isFound || isStatus) {
            endFiles(flow, tryFiles, isStatus ? Integer.parseInt(last.start().substring(1)) : 404, isFound);
        } else {
            redirect(flow, tryFiles, last);
        }
    }

    private void endFiles(RequestFlow flow, Directive directive, int status, boolean isFound) {
        boolean lacksFile = !isFound && flow.files.size() == 1 && flow.path().equals(NginxText.PATH);
        if (isFound || !followErrorPage(flow, status, lacksFile && status == 404)) {
            List<RequestFlow> rest = lacksFile ? runIndex(flow, directive) : List.of(flow);
            rest.forEach(each -> ends.add(new FlowEnding(each, Kind.FILES, directive, status)));
        }
    }

    /** Splits off the directories if their index is a script, and returns the rest. */
    private List<RequestFlow> runIndex(RequestFlow flow, Directive cause) {
        for (String name : flow.files.getFirst().index()) {
            List<FlowEnding> scripts = new IndexScripts(context, flow, name).find();
            if (!scripts.isEmpty()) {
                flow.leavesIndexToScript = true;
                Split split =
                        TextTests.split(flow, flow.path(), List.of(IndexPages.DIRECTORY), List.of(ScriptSearch.SCRIPT));
                NginxText script = scripts.getFirst().flow().path().plus(NginxUri.QUERY);
                split.yes().forEach(each -> redirect(each, cause, script));
                return split.no();
            }
        }
        return List.of(flow);
    }

    /** Continues at an error page that replaces the status, and so is a fallback rather than a page. */
    private boolean followErrorPage(RequestFlow flow, int status, boolean mayBeScript) {
        Directive page = NginxErrorPages.find(flow.scope, status);
        if (page == null || flow.errorPage != null) {
            return false;
        }
        if (!NginxErrorPages.isFallback(page)) {
            String path = NginxErrorPages.target(page).replaceFirst("(?s)[?$].*", "");
            List<FlowEnding> pages = mayBeScript && path.matches("/.*php") ? probe(context, flow, path) : List.of();
            if (pages.stream().allMatch(end -> end.flow().script == null)) {
                return false;
            }
            flow.differs(page, "for a missing file, the script gets the request's own method, and sets the status");
        }
        flow.errorPage = page;
        for (Valued target : context.variables().resolve(flow, NginxErrorPages.target(page))) {
            redirect(target.flow(), page, target.text());
        }
        return true;
    }

    private void redirect(RequestFlow flow, Directive cause, NginxText target) {
        if (!target.start().startsWith("@")) {
            flow.setPath(flow.path(), NginxText.EMPTY);
            NginxUri.of(target).applyTo(flow, cause);
            start(flow);
            return;
        }
        NginxScope named = flow.server.locations().named(target.start());
        if (named == null) {
            refuse(flow, cause, "the named location does not exist; add it");
        } else if (mayRedirect(flow)) {
            flow.scope = named;
            runLocation(flow);
        }
    }

    private void refuse(RequestFlow flow, Directive directive, String whatToDo) {
        context.out().refusedGuard(directive, whatToDo);
        ends.add(FlowEnding.refused(flow, directive));
    }
}
