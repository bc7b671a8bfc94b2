package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.nginx.FlowEnding.Kind;
import io.millrace.proxy.feature.importer.nginx.NginxText.Group;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Deferred;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** One run of the {@code if}, {@code set}, {@code rewrite}, {@code return} and {@code break} directives of a block. */
@NullMarked
final class RewriteScript {

    static final Set<String> DIRECTIVES = Set.of("if", "set", "rewrite", "return", "break");

    /** The flows that nginx responds to from the script. */
    final List<FlowEnding> ended = new ArrayList<>();

    /** The flows that need a location for their new path. */
    final List<RequestFlow> rerouted = new ArrayList<>();

    final List<RequestFlow> staying = new ArrayList<>();

    private final NginxContext context;
    private final NginxScope block;
    private final boolean inLocation;
    private final UnaryOperator<RequestFlow> tryRequestedFile;

    /** {@code tryRequestedFile} adds a file attempt, for {@code if (!-f $request_filename)}. */
    RewriteScript(NginxContext context, RequestFlow flow, UnaryOperator<RequestFlow> tryRequestedFile) {
        this.context = context;
        this.block = flow.scope;
        this.inLocation = block.block().name().equals("location");
        this.tryRequestedFile = tryRequestedFile;
        flow.isRewritten = false;
        run(List.of(flow), block.block()).forEach(each -> (each.isRewritten ? rerouted : staying).add(each));
    }

    static boolean isAbsoluteUrl(String argument) {
        return argument.matches("(?s)(?:https?://|\\$scheme).*");
    }

    /** Returns the flows that reach the end of the block. */
    private List<RequestFlow> run(List<RequestFlow> start, Directive statements) {
        List<RequestFlow> flows = start;
        for (Directive statement : statements.children()) {
            if (DIRECTIVES.contains(statement.name())) {
                List<RequestFlow> next = new ArrayList<>();
                flows.forEach(flow -> next.addAll(step(flow, statement)));
                flows = next;
            }
        }
        return flows;
    }

    private List<RequestFlow> step(RequestFlow flow, Directive statement) {
        switch (statement.name()) {
            case "if" -> {
                return condition(flow, statement);
            }
            case "rewrite" -> {
                return rewrite(flow, statement);
            }
            case "set" -> {
                flow.bind(variable(statement), value(flow, statement));
                return List.of(flow);
            }
            case "break" -> {
                flow.keepsPath |= flow.isRewritten;
                staying.add(flow);
            }
            default -> {
                boolean hasStatus = statement.arg(0).matches("[2-5][0-9][0-9]");
                if (hasStatus || isAbsoluteUrl(statement.arg(0))) {
                    ended.add(new FlowEnding(
                            flow, Kind.RETURN, statement, hasStatus ? Integer.parseInt(statement.arg(0)) : 302));
                } else {
                    refuse(flow, statement, "not a status from 200 to 599 or a URL; correct it");
                }
            }
        }
        return List.of();
    }

    private Deferred value(RequestFlow flow, Directive set) {
        return NginxVariables.asOfNow(flow, user -> context.variables().resolve(user, set.arg(1)));
    }

    private static String variable(Directive set) {
        return set.arg(0).replaceAll("\\W", "");
    }

    private List<RequestFlow> condition(RequestFlow flow, Directive condition) {
        if (ScriptSearch.testedBy(condition) != null
                && !block.own("fastcgi_pass").isEmpty()) {
            return List.of(flow);
        }
        if (onlySetsVariables(condition)) {
            setIf(flow, condition);
            return List.of(flow);
        }
        Split split = new Split();
        if (NginxConditions.testsMissingFile(condition)
                && inLocation
                && isLast(condition)
                && ProxyTarget.directive(block) == null) {
            split.yes().add(tryRequestedFile.apply(flow));
        } else {
            split = NginxConditions.split(flow, condition, context);
        }
        if (!split.unknown().isEmpty() && condition.children().stream().allMatch(RewriteScript::isOptimization)) {
            context.out().differs(condition, "no match can express this condition, so the block never applies");
        } else if (!split.unknown().isEmpty()) {
            context.out()
                    .refusedGuard(
                            condition,
                            "no match can express this condition, so the block is left out; add its routes by hand");
        }
        if (inLocation) {
            split.yes().forEach(each -> each.scope = block.enter(condition));
        }
        List<RequestFlow> flows = new ArrayList<>(run(split.yes(), condition));
        flows.addAll(split.no());
        flows.addAll(split.unknown());
        return List.copyOf(flows);
    }

    private static boolean isOptimization(Directive directive) {
        return (directive.name() + " " + directive.arg(0)).matches("access_log .*|expires (?:max|[1-9][0-9]*[dwMy])");
    }

    private boolean isLast(Directive statement) {
        List<Directive> all = block.block().children();
        context.limit().spend(all.size());
        return all.subList(all.indexOf(statement) + 1, all.size()).stream()
                .noneMatch(it -> DIRECTIVES.contains(it.name()));
    }

    /** In a location, any block that applies also cancels {@code try_files} and the settings of earlier blocks. */
    private boolean onlySetsVariables(Directive condition) {
        List<Directive> blocks = inLocation ? block.own("if") : List.of();
        context.limit().spend(blocks.size());
        return condition.children().stream().allMatch(it -> it.name().equals("set"))
                && !(inLocation && !block.own("try_files").isEmpty())
                && blocks.stream()
                        .filter(other -> other.children("return").isEmpty())
                        .flatMap(other -> other.children().stream())
                        .allMatch(it -> DIRECTIVES.contains(it.name()));
    }

    /** Leaves the split to the use of each variable. Otherwise every such block would double all routes. */
    private void setIf(RequestFlow flow, Directive condition) {
        Map<String, Deferred> values = new LinkedHashMap<>();
        for (Directive set : condition.children()) {
            values.put(variable(set), NginxVariables.asOfNow(flow, user -> {
                Split split = NginxConditions.split(user, condition, context);
                List<Valued> all = new ArrayList<>();
                for (RequestFlow each : split.yes()) {
                    condition.children().forEach(it -> each.bind(variable(it), value(each, it)));
                    all.addAll(context.variables().resolve(each, set.arg(0)));
                }
                split.no().forEach(each -> all.addAll(context.variables().resolve(each, set.arg(0))));
                split.unknown().forEach(each -> all.add(new Valued(each, NginxText.UNKNOWN)));
                return all;
            }));
        }
        values.forEach(flow::bind);
    }

    private List<RequestFlow> rewrite(RequestFlow flow, Directive rewrite) {
        TextPattern pattern = TextPattern.withLookahead(rewrite.arg(0), false);
        if (pattern == null || !rewrite.arg(2).matches("last|break|redirect|permanent|")) {
            refuse(
                    flow,
                    rewrite,
                    "RE2 has no lookaround or backreferences, or the flag is wrong; add its routes by hand");
            return List.of();
        }
        NginxText path = flow.path();
        Split split = TextTests.split(flow, path, pattern, rewrite);
        split.unknown().forEach(each -> refuse(each, rewrite, "it depends on an earlier rewrite; join the two in one"));
        List<RequestFlow> flows = new ArrayList<>(split.no());
        for (RequestFlow matched : split.yes()) {
            if (path.parts().stream().anyMatch(Group.class::isInstance)) {
                // Every further round would repeat the routes of the whole server.
                if (matched.rewrites.contains(rewrite)) {
                    matched.differs(
                            rewrite,
                            "a path that passes it again and again gets 500 before nginx's ten rounds are over");
                    ended.add(new FlowEnding(matched, Kind.ERROR, rewrite, 500));
                    continue;
                }
                matched.rewrites = RequestFlow.plus(matched.rewrites, rewrite);
            }
            TextTests.capture(matched, path, pattern);
            if (isAbsoluteUrl(rewrite.arg(1)) || rewrite.arg(2).matches("redirect|permanent")) {
                ended.add(new FlowEnding(
                        matched, Kind.REDIRECT, rewrite, rewrite.arg(2).equals("permanent") ? 301 : 302));
                continue;
            }
            for (Valued target : context.variables().resolve(matched, rewrite.arg(1))) {
                NginxUri.ofRewrite(target.text()).applyTo(target.flow(), rewrite);
                if (target.text().parts().containsAll(NginxUri.REQUEST_URI.parts())) {
                    target.flow().differs(rewrite, "uses the decoded path, so %2F reaches the backend as a slash");
                }
                target.flow().isRewritten = true;
                target.flow().keepsPath |= rewrite.arg(2).equals("break");
                (rewrite.arg(2).isEmpty() ? flows : rewrite.arg(2).equals("last") ? rerouted : staying)
                        .add(target.flow());
            }
        }
        return List.copyOf(flows);
    }

    private void refuse(RequestFlow flow, Directive statement, String whatToDo) {
        context.out().refusedGuard(statement, whatToDo);
        ended.add(FlowEnding.refused(flow, statement));
    }
}
