package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies the action of a rule whose condition holds, and says which rules follow. */
@NullMarked
final class RuleActions {

    /** The rules that are left, and the state in which they start. */
    record Next(List<ProxyRule> rules, RuleState state) {}

    private final HaproxyModel model;
    private final BindContext bind;
    private final PoolTranslator pools;
    private final LocalResponses responses;

    RuleActions(HaproxyModel model, BindContext bind, PoolTranslator pools) {
        this.model = model;
        this.bind = bind;
        this.pools = pools;
        this.responses = new LocalResponses(model);
    }

    /** Whether a rule needs no place in the routes. The listener translates those that name trusted proxies. */
    boolean skips(ProxyRule rule) {
        return rule.action().matches(WithoutEffect.ACTIONS + "|" + KeywordOutcomes.UNSEEN_ACTIONS)
                || (HaproxyModel.namesProxies(rule.line()) && rule.section().equals(bind.frontend()));
    }

    Next apply(ProxyRule rule, List<ProxyRule> rest, RuleState before, List<Criterion> known, List<String> statuses) {
        RuleState state = before.copy();
        FormatText format = new FormatText(model, bind, rule);
        String action = rule.action();
        rule.section().noteRule(rule.line(), true);
        if (rule.ruleSet().matches(FastCgiApp.RULES)) {
            new FastCgiApp(rule.section(), model).apply(rule, state, format, bind.frontend());
        } else if (HeaderRules.handles(rule)) {
            new HeaderRules(rule, format, model.out()).apply(state, statuses);
        } else if (action.equals("return") && !statuses.isEmpty()) {
            replaceErrors(rule, statuses, state);
        } else if (!statuses.isEmpty()) {
            throw new Untranslatable("only header edits can depend on the status; see error-pages and retries");
        } else if (rule.allows()) {
            return new Next(
                    rest.stream()
                            .dropWhile(next -> next.ruleSet().equals(rule.ruleSet())
                                    && next.section().equals(rule.section()))
                            .toList(),
                    state);
        } else if (action.matches("(un)?set-var(-fmt)?")) {
            setVariable(rule, state, action.equals("set-var") ? before : null);
        } else if (action.equals("cache-store")) {
            NamedCache.store(rule, state, model);
        } else if (rule.isOnResponse()) {
            throw Untranslatable.keyword("action", action);
        } else if (action.matches(PathRules.ACTIONS)) {
            rewrite(PathRules.read(rule, known, model.out()), state);
        } else if (action.startsWith("track-sc")) {
            state.trackers.putIfAbsent(
                    action.substring("track-sc".length()), AccessPolicies.tracker(rule, state, model, bind.http()));
        } else if (action.equals("disable-l7-retry")) {
            state.policies.put("retries", Mapping.of("count", 0));
        } else if (action.equals("wait-for-body")) {
            state.policies.put("buffering", RouteBodies.buffering());
        } else if (action.equals("cache-use")) {
            NamedCache.use(rule, state, model.out());
        } else if (action.equals("set-timeout") && rule.arg(0).matches("server|tunnel")) {
            Duration time = Words.between(Duration.ofMillis(1), Words.time(rule.arg(1)), Words.DAY);
            Mapping timeouts = new Mapping().putAll(state.policies.child("timeouts"));
            (rule.arg(0).equals("server") ? List.of("response-head", "stream-idle") : List.of("tunnel-idle"))
                    .forEach(key -> timeouts.put(key, time));
            state.policies.put("timeouts", timeouts);
        } else {
            return decide(rule, state, text -> format.template(text, before));
        }
        return new Next(rest, state);
    }

    private void replaceErrors(ProxyRule rule, List<String> statuses, RuleState state) {
        ErrorFiles files = new ErrorFiles(model);
        String own = Objects.requireNonNullElse(rule.readAfter("status"), "200");
        Object page = rule.line().readFlag("default-errorfiles")
                ? files.pages(rule.section()).get(own)
                : files.reply(rule.line(), rule.args(), own);
        if (page == null || statuses.get(0).compareTo("400") < 0) {
            throw new Untranslatable("only errors can be replaced, by a page that is readable here; see error-pages");
        }
        Mapping replacement = (page instanceof Mapping text ? text : Mapping.of("file", page)).put("backend", true);
        Mapping pages = new Mapping();
        IntStream.range(400, 600)
                .filter(new AclPatterns("int", false, statuses)::acceptsNumber)
                .forEach(status -> pages.put(String.valueOf(status), replacement));
        state.policies.put("error-pages", pages.putAll(state.policies.child("error-pages")));
        model.out().differs(rule.line(), "the page also replaces Millrace's own errors with that status");
    }

    /** Without {@code then}, the variable's value is not known. */
    static void setVariable(ProxyRule rule, RuleState state, @Nullable RuleState then) {
        String name = rule.arg(0).replaceAll("^\\(|\\)$", "");
        // A sample that the request lacks leaves the earlier value in place.
        // A rule that reads an unknown value is refused.
        rule.line().readAll();
        boolean known = then != null
                && !name.contains(",")
                && (!then.variables.containsKey(name) || rule.arg(1).matches("(str|int|bool)\\(.*|path|method"));
        SampleExpression sample = known ? SampleExpression.parse(rule.arg(1)) : null;
        RuleState.Variable value = new RuleState.Variable(sample, then == null ? state : then);
        // A copy is resolved now, so that a long chain of copies needs no deep recursion.
        if (sample != null && sample.fetch().equals("var")) {
            RuleState.Variable copied = state.variables.get(sample.argument());
            if (copied != null && copied.sample() != null) {
                value = new RuleState.Variable(copied.sample().followedBy(sample.converters()), copied.then());
            }
        }
        state.variables.put(name.replaceFirst(",.*", ""), value);
    }

    private static void rewrite(@Nullable PathRewrite change, RuleState state) {
        if (change instanceof PathRewrite.Prefix prefix) {
            state.rewrite = prefix.after(state.rewrite);
        } else if (change instanceof PathRewrite.Expression && state.rewrite != null) {
            throw PathRewrite.twice();
        } else if (change != null) {
            state.rewrite = change;
        }
    }

    private Next decide(ProxyRule rule, RuleState state, UnaryOperator<String> template) {
        return switch (rule.action()) {
            case "use_backend" -> rule.args().isEmpty() ? end(state) : enter(rule.arg(0), state);
            case "use-server" -> {
                model.out().differs(rule.line(), "the server is a pool of its own; no other takes over if it fails");
                yield forward(rule.section(), rule.arg(0), state);
            }
            case "deny" -> local(responses.reply(rule, 403, template), state);
            case "return" -> local(responses.reply(rule, 200, template), state);
            case "auth" -> local(LocalResponses.challenge(rule), state);
            case "monitor-uri" -> local(LocalResponses.monitor(), state);
            // Only in http-request is the target a format.
            case "redirect" ->
                local(
                        responses.redirect(rule, state, rule.ruleSet().equals("redirect") ? Words::literal : template),
                        state);
            case "tarpit" -> {
                model.out().differs(rule.line(), "the response is sent at once");
                yield local(responses.reply(rule, 500, template), state);
            }
            case "reject", "silent-drop" -> {
                if (!bind.http()) {
                    yield local(new Mapping(), state);
                }
                model.out().differs(rule.line(), "the client gets 403 in place of a closed connection");
                yield local(LocalResponses.status(403), state);
            }
            case "stats", "use-service" -> {
                if (rule.action().equals("use-service") && !StatsPages.isExporter(rule.line())) {
                    throw Untranslatable.keyword("service", rule.arg(0));
                }
                yield local(LocalResponses.status(404), state);
            }
            default -> throw Untranslatable.keyword("action", rule.action());
        };
    }

    /** What follows when the rules of a frontend or backend have not decided. */
    Next end(RuleState before) {
        RuleState state = before.copy();
        ProxySection frontend = bind.frontend();
        Directive fallback = frontend.last("default_backend");
        if (state.backend != null) {
            return forward(state.backend, null, state);
        }
        if (fallback != null) {
            try {
                return enter(fallback.arg(0), state);
            } catch (Untranslatable e) {
                model.out().refused(fallback, e.whatToDo());
            }
        } else if (frontend.header().name().equals("listen")) {
            state.backend = frontend;
            frontend.add(ProxySection.Role.ENTERED);
            return new Next(RuleOrder.backend(frontend, bind), state);
        }
        return unavailable(frontend, state);
    }

    private Next enter(String name, RuleState state) {
        ProxySection backend = model.backends().get(name);
        if (backend == null) {
            throw new Untranslatable("its backend is missing; import the file that has it together with this one");
        }
        boolean losesHttp = model.isHttp(backend) && !bind.http();
        if (losesHttp
                && !backend.matching("http-.*|r(eq|sp).*|redirect|block|stats .*|option forwardfor|.*fcgi-app").stream()
                        .allMatch(line -> line.name().matches("http-(check|reuse).*"))) {
            throw new Untranslatable("a TCP listener cannot apply this backend's HTTP rules; give it an HTTP listener");
        }
        if (losesHttp) {
            model.out().differs(backend.header(), "a TCP listener passes its traffic on without reading it as HTTP");
        }
        state.backend = backend;
        pools.enter(backend);
        backend.add(ProxySection.Role.ENTERED);
        return new Next(RuleOrder.backend(backend, bind), state);
    }

    private Next forward(ProxySection backend, @Nullable String server, RuleState state) {
        String pool = pools.use(backend, server, bind);
        if (pool == null) {
            return unavailable(backend, state);
        }
        state.action = Mapping.of("pool", pool);
        List<ProxyRule> rules = RuleOrder.response(backend, bind, false);
        FastCgiApp app = FastCgiApp.of(backend, model);
        if (app != null) {
            state.params.putAll(app.defaults(bind.frontend()));
            rules = Condition.union(RuleOrder.rules(app.section(), FastCgiApp.RULES), rules);
        }
        return new Next(rules, state);
    }

    private Next unavailable(ProxySection section, RuleState state) {
        return local(bind.http() ? responses.unavailable(section) : new Mapping(), state);
    }

    private Next local(Mapping action, RuleState state) {
        state.action = action;
        return new Next(RuleOrder.response(state.backend, bind, true), state);
    }
}
