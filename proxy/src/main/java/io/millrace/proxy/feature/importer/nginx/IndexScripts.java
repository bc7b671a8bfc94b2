package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.nginx.ServerLocations.Choice;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether a route may run an index script. nginx handles the path of an index anew, whereas the action applies
 * only the guards of that path. So the script must run, or be denied, in each directory that the server mentions.
 */
@NullMarked
record IndexScripts(NginxContext context, RequestFlow flow, String name) {

    static final String NOT_ALIKE =
            "not all directories run their index script alike, so none has an index; give those that need it their own location";

    /** The ways in which the flow's directories run the index; empty unless each runs it alike or denies it. */
    List<FlowEnding> find() {
        boolean isScript = name.matches("\\w[\\w-]*\\.php") && StaticRoutes.hasDirectories(flow);
        List<String> usual = isScript ? StaticRoutes.directories(flow, name, "", "any/") : List.of();
        List<FlowEnding> runs = runs(usual.stream());
        return runs.isEmpty() ? runs : runs(Stream.concat(usual.stream(), mentioned(usual.getFirst())));
    }

    private List<FlowEnding> runs(Stream<String> directories) {
        List<FlowEnding> runs = new ArrayList<>();
        for (String directory : directories.distinct().toList()) {
            for (FlowEnding end : undenied(directory)) {
                runs.add(end);
                ScriptSearch.Call call = end.flow().script;
                if (call == null
                        || end.flow().redirects != 1
                        || !call.path().equals(NginxText.of(directory + name))
                        || !isAlike(end, runs.getFirst())) {
                    return List.of();
                }
            }
        }
        return List.copyOf(runs);
    }

    /** What the server's own rules also do to the directory, such as a redirect to HTTPS, has its own route. */
    private List<FlowEnding> undenied(String directory) {
        List<Directive> earlier = follow(directory)
                .filter(end -> end.flow().admissions.isEmpty())
                .map(FlowEnding::directive)
                .toList();
        return Stream.concat(
                        RequestPhases.probe(context, flow, directory + name).stream(),
                        follow(directory + name)
                                .filter(end -> end.flow().files.isEmpty() && !earlier.contains(end.directive())))
                .filter(end -> end.status() < 400 || !end.flow().files.isEmpty())
                .toList();
    }

    private Stream<FlowEnding> follow(String path) {
        return RequestPhases.follow(context, flow.probe(path)).stream();
    }

    /** Samples of the flow's directories for each location, exception, rewrite and test of the path. */
    private Stream<String> mentioned(String top) {
        Stream<TextPattern> rules = Stream.concat(
                        Stream.of(flow.server.scope()), flow.server.locations().all().stream())
                .flatMap(scope -> scope.block().children().stream())
                .flatMap(IndexScripts::expressions)
                .map(expression -> TextPattern.withLookahead(expression, false))
                .filter(Objects::nonNull)
                .flatMap(pattern -> Stream.concat(Stream.of(pattern), Stream.ofNullable(pattern.exception())));
        return Stream.concat(patterns(flow.server.locations().choices()), rules)
                .flatMap(pattern -> pattern.samples().stream())
                .flatMap(path -> Stream.of("/" + path, top + path))
                .map(path -> (path.replaceFirst("[^/]*\\.[^/]*$", "") + "/").replaceAll("/+", "/"))
                .distinct()
                .filter(this::isOfFlow);
    }

    private static Stream<TextPattern> patterns(List<Choice> choices) {
        return choices.stream()
                .flatMap(it ->
                        Stream.concat(Stream.concat(it.must().stream(), it.mustNot().stream()), patterns(it.nested())));
    }

    private static Stream<String> expressions(Directive rule) {
        if (!rule.name().equals("if")) {
            return rule.name().equals("rewrite") ? rule.args().stream().limit(1) : Stream.empty();
        }
        List<String> words = NginxConditions.words(rule);
        return Stream.concat(
                words.stream().skip(2).filter(_ -> words.getFirst().matches(".*(?:uri|name)")),
                rule.children().stream().flatMap(IndexScripts::expressions));
    }

    private boolean isOfFlow(String directory) {
        return flow.requests().patterns(RequestCheck.Subject.PATH).stream().allMatch(it -> it.accepts(directory))
                && follow(directory)
                        .flatMap(end -> end.flow().admissions.stream().limit(1))
                        .anyMatch(first -> first.scope()
                                .block()
                                .equals(flow.admissions.getFirst().scope().block()));
    }

    static boolean isAlike(FlowEnding one, FlowEnding other) {
        return settings(one.flow().scope).equals(settings(other.flow().scope));
    }

    private static List<String> settings(NginxScope scope) {
        List<Directive> all = new ArrayList<>(FastCgiParameters.of(scope).values());
        List.of("root", "fastcgi_pass").forEach(name -> all.addAll(scope.peek(name)));
        return all.stream().map(Directive::text).sorted().toList();
    }
}
