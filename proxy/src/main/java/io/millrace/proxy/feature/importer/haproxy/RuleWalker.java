package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.haproxy.Criterion.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs rules on sets of requests. A condition splits a set: the routes of the part that meets it come first and cover
 * all of that part, so the routes of the rest need not repeat its negation.
 */
@NullMarked
final class RuleWalker {

    /** Independent conditional edits double the routes each. */
    private static final int MAX_SPLITS = 4000;

    private static final int MAX_DEPTH = 60;

    private final HaproxyModel model;
    private final BindContext bind;
    private final RuleActions actions;
    private int splitsLeft = MAX_SPLITS;
    private int depth;

    RuleWalker(HaproxyModel model, BindContext bind, PoolTranslator pools) {
        this.model = model;
        this.bind = bind;
        this.actions = new RuleActions(model, bind, pools);
    }

    /** The routes for rules that start in this state. */
    List<DraftRoute> routes(List<ProxyRule> rules, RuleState start) {
        return DraftRoute.simplified(walk(new RuleActions.Next(rules, start), RequestSet.ALL));
    }

    private List<DraftRoute> split(RuleActions.Next next, RequestSet requests) {
        if (--splitsLeft < 0 || depth == MAX_DEPTH) {
            throw new Untranslatable("the rules up to here combine into too many routes; write them by hand");
        }
        depth++;
        try {
            return walk(next, requests);
        } finally {
            depth--;
        }
    }

    private List<DraftRoute> walk(RuleActions.Next start, RequestSet all) {
        Branch branch = new Branch(start, all);
        while (true) {
            List<ProxyRule> rules = branch.next.rules();
            RuleState state = branch.next.state();
            if (!rules.isEmpty()) {
                branch.next = new RuleActions.Next(rules.subList(1, rules.size()), state);
                if (!actions.skips(rules.get(0)) && run(rules, state, branch)) {
                    return branch.routes;
                }
            } else if (state.action == null) {
                branch.next = actions.end(state);
            } else {
                List<Criterion> match = branch.requests.written();
                branch.routes.add(new DraftRoute(match, RouteBodies.write(state.action, state, match, bind, model)));
                return branch.routes;
            }
        }
    }

    /** The routes of a set so far, the requests that they leave, and what comes next for these. */
    private static final class Branch {
        final List<DraftRoute> routes = new ArrayList<>();
        RuleActions.Next next;
        RequestSet requests;

        Branch(RuleActions.Next next, RequestSet requests) {
            this.next = next;
            this.requests = requests;
        }
    }

    /** Runs the first rule. Returns whether the branch then has routes for all its requests. */
    private boolean run(List<ProxyRule> rules, RuleState state, Branch branch) {
        ProxyRule rule = rules.get(0);
        List<ProxyRule> rest = branch.next.rules();
        try {
            Condition condition = new AclTranslator(model, bind, rule).translate(state);
            List<String> statuses = statuses(condition);
            for (List<Criterion> alternative :
                    (statuses.isEmpty() ? applicable(rule, condition, state, branch) : Condition.TRUE).alternatives()) {
                List<Criterion> plain =
                        alternative.stream().filter(one -> !one.isPolicy()).toList();
                List<Criterion> policies =
                        alternative.stream().filter(Criterion::isPolicy).toList();
                boolean contradicted = policies.stream()
                        .anyMatch(one -> Objects.equals(state.assumed.get(one.positive()), one.negated()));
                RequestSet part = contradicted ? null : narrow(plain, rules, state, branch);
                if (part == null) {
                    continue;
                }
                Criterion open = policies.stream()
                        .map(Criterion::positive)
                        .filter(one -> !state.assumed.containsKey(one))
                        .findFirst()
                        .orElse(null);
                boolean whole = part.written().equals(branch.requests.written());
                if (open != null) {
                    branch.routes.addAll(withPolicy(open, rules, state, part));
                } else if (whole) {
                    branch.requests = part;
                    branch.next = actions.apply(rule, rest, state, part.written(), statuses);
                    return false;
                } else {
                    branch.routes.addAll(split(actions.apply(rule, rest, state, part.written(), statuses), part));
                }
                if (whole) {
                    return true;
                }
                branch.requests = branch.requests.without(plain);
            }
        } catch (Untranslatable e) {
            refuse(rule, e, branch);
        }
        return false;
    }

    /** A change of a prefix applies only to paths that have it. */
    private Condition applicable(ProxyRule rule, Condition condition, RuleState state, Branch branch) {
        if (!rule.action().matches(PathRules.ACTIONS) || rule.isOnResponse() || HeaderRules.handles(rule)) {
            return condition;
        }
        Condition any = Condition.FALSE;
        for (List<Criterion> alternative : condition.alternatives()) {
            Condition one = new Condition(List.of(alternative));
            List<Criterion> known = Condition.union(branch.requests.written(), alternative);
            if (PathRules.read(rule, known, model.out()) instanceof PathRewrite.Prefix prefix
                    && !prefix.from().equals("/")) {
                Criterion hasPrefix = PathRewrite.startsWith(prefix.from());
                one = one.and(state.rewrite == null ? Condition.of(hasPrefix) : state.rewrite.before(hasPrefix));
            }
            any = any.or(one);
        }
        return any;
    }

    /**
     * The requests of the branch that meet all criteria; null if there are none. If one match cannot hold a criterion,
     * such as a second expression for the path, the requests that fail it get their routes first.
     */
    private @Nullable RequestSet narrow(
            List<Criterion> criteria, List<ProxyRule> rules, RuleState state, Branch branch) {
        RequestSet possible = branch.requests.andAll(criteria);
        if (possible == null || MatchWriter.fits(possible.written())) {
            return possible;
        }
        RequestSet part = branch.requests;
        for (Criterion criterion : criteria) {
            RequestSet narrower = part.and(criterion);
            if (narrower == null) {
                return null;
            } else if (MatchWriter.fits(narrower.written())) {
                part = narrower;
                continue;
            }
            RequestSet failing = part.and(criterion.negate());
            if (failing != null) {
                branch.routes.addAll(split(new RuleActions.Next(rules, state), failing));
            }
            part = part.without(List.of(criterion.negate()));
        }
        return part;
    }

    /** The routes of the requests that pass a test of their password or rate, with a policy for those that fail it. */
    private List<DraftRoute> withPolicy(Criterion test, List<ProxyRule> rules, RuleState state, RequestSet part) {
        if (test.subject() == Subject.OVER_CONNECTIONS) {
            throw new Untranslatable(
                    "a listener has one connection-limit, by address and with one list of exceptions; write it by hand");
        }
        if (test.subject() == Subject.STATUS || state.action != null) {
            throw new Untranslatable("a route cannot combine this condition with others; split the rule");
        }
        boolean passesIf = test.subject() == Subject.AUTHENTICATED;
        RuleState failing = state.copy();
        failing.assumed.put(test, !passesIf);
        RuleState passing = state.copy();
        passing.assumed.put(test, passesIf);
        List<DraftRoute> failed = split(new RuleActions.Next(rules, failing), part);
        AccessPolicies.add(
                test, failed, passing.policies, rules.get(0).line(), model.out(), model.trustsProxies(bind.frontend()));
        return split(new RuleActions.Next(rules, passing), part);
    }

    /** The statuses that a condition accepts if it tests nothing else; otherwise none. */
    private static List<String> statuses(Condition condition) {
        List<Criterion> criteria =
                condition.alternatives().stream().flatMap(List::stream).toList();
        if (criteria.isEmpty() || criteria.stream().anyMatch(one -> one.subject() != Subject.STATUS)) {
            return List.of();
        }
        return Words.statusRanges(status -> condition.alternatives().stream()
                .anyMatch(all -> all.stream().allMatch(one -> one.negated() != one.accepts(String.valueOf(status)))));
    }

    private void refuse(ProxyRule rule, Untranslatable reason, Branch branch) {
        if (rule.action().matches("(un)?set-var(-fmt)?")) {
            // Harmless until a rule reads the variable, which is then refused.
            RuleState state = branch.next.state().copy();
            RuleActions.setVariable(rule, state, null);
            branch.next = new RuleActions.Next(branch.next.rules(), state);
        } else {
            model.out().refusedGuard(rule.line(), reason.whatToDo());
        }
    }
}
