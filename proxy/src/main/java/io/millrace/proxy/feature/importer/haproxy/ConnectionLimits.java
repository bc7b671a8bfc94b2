package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.UniqueNames;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Comparison;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Subject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Turns a frontend's denials by conn_cur and conn_rate into its listener's {@code connection-limit}. The routes then
 * take these tests as false. {@link RuleWalker} refuses every such test that is not translated here.
 */
@NullMarked
final class ConnectionLimits {
    /** A test in a denial, and the addresses that escape that rule. */
    private record Denial(ProxyRule rule, Criterion test, List<String> except) {}

    private final HaproxyModel model;
    private final BindContext bind;
    private final RuleState state = new RuleState();
    private final List<Denial> denials = new ArrayList<>();

    /** For each table that counts connections by address, the addresses that it does not count. */
    private final Map<String, List<String>> untracked = new HashMap<>();

    /** For each rule set, the clients that no rule has accepted yet. */
    private final Map<String, Condition> remaining = new HashMap<>();

    ConnectionLimits(HaproxyModel model, BindContext bind) {
        this.model = model;
        this.bind = bind;
    }

    /** The rule's place keeps equal tests apart, since only some of them may be translated. */
    static Condition above(ProxySection table, String key, String value, ProxyRule rule) {
        return Condition.of(Criterion.of(
                Subject.OVER_CONNECTIONS,
                table.name(),
                Comparison.EQUALS,
                List.of(key, value, rule.line().place())));
    }

    /** Adds the limit to the listener, and the tests that it covers to the state in which the routes start. */
    void write(List<ProxyRule> rules, Mapping listener, RuleState start) {
        rules.forEach(this::read);
        Mapping limit = new Mapping();
        for (Denial denial : denials) {
            List<String> uncounted = untracked.get(denial.test.name());
            if (uncounted == null) {
                continue;
            }
            String key = denial.test.values().get(0);
            String value = denial.test.values().get(1);
            Mapping own = Mapping.of(key, key.equals("max") ? Words.limit(value) : value)
                    .put("group", new UniqueNames().take(denial.test.name()))
                    .put("except", Condition.union(uncounted, denial.except));
            if (own.entries().keySet().stream()
                    .allMatch(name -> !limit.has(name) || Objects.equals(limit.get(name), own.get(name)))) {
                listener.put("connection-limit", limit.putAll(own));
                start.assumed.put(denial.test, false);
                model.out()
                        .differs(denial.rule.line(), "connections above the limit are closed at once and not counted");
            }
        }
        if (List.of().equals(limit.get("except"))) {
            limit.put("except", null);
        }
    }

    private void read(ProxyRule rule) {
        Condition reached = remaining.getOrDefault(rule.ruleSet(), Condition.TRUE);
        try {
            if (rule.action().contains("set-var")) {
                RuleActions.setVariable(rule, state, null);
            } else if (rule.allows()) {
                // If the condition cannot be read, no later rule of the set is translated.
                remaining.put(rule.ruleSet(), Condition.FALSE);
                remaining.put(rule.ruleSet(), reached.and(condition(rule).negate()));
            } else if (rule.action().startsWith("track-sc")) {
                track(rule, reached);
            } else if (rule.denies() && !rule.action().equals("auth")) {
                deny(rule, reached.and(condition(rule)).alternatives());
            }
        } catch (Untranslatable e) {
            // RuleWalker reads the rule again, and reports it.
        }
    }

    private Condition condition(ProxyRule rule) {
        return new AclTranslator(model, bind, rule).translate(state);
    }

    private void track(ProxyRule rule, Condition reached) {
        RuleState.Tracker tracker = AccessPolicies.tracker(rule, state, model, bind.http());
        boolean first = state.trackers.putIfAbsent(rule.action().substring("track-sc".length()), tracker) == null;
        boolean seesProxy =
                rule.ruleSet().endsWith("connection") && bind.frontend().mentions("accept-proxy");
        List<List<Criterion>> cases = reached.and(condition(rule)).alternatives();
        List<String> except = cases.size() == 1 ? exceptions(cases.get(0)) : null;
        ProxySection table = tracker.table();
        if (table == null || (!first && List.of().equals(untracked.get(table.name())))) {
            return;
        }
        if (first
                && !seesProxy
                && !tracker.perRequest()
                && except != null
                && rule.arg(0).equals("src")) {
            untracked.merge(
                    table.name(),
                    except,
                    (one, other) -> one.stream().filter(other::contains).toList());
        } else {
            untracked.remove(table.name());
        }
    }

    private void deny(ProxyRule rule, List<List<Criterion>> cases) {
        for (List<Criterion> all : cases) {
            for (Criterion test : all) {
                List<String> except = exceptions(
                        all.stream().filter(other -> !other.equals(test)).toList());
                if (test.subject() == Subject.OVER_CONNECTIONS
                        && !test.negated()
                        && except != null
                        && cases.stream().filter(other -> other.contains(test)).count() == 1) {
                    denials.add(new Denial(rule, test, except));
                }
            }
        }
    }

    /** The addresses that fail these criteria; null if they test anything else. */
    private static @Nullable List<String> exceptions(List<Criterion> all) {
        return all.stream().allMatch(one -> one.subject() == Subject.SOURCE && one.negated())
                ? all.stream().flatMap(one -> one.values().stream()).toList()
                : null;
    }
}
