package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.core.UniqueNames;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Comparison;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Subject;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Tests of passwords and request rates, which become {@code auth} and {@code rate-limit} instead of a match. */
@NullMarked
final class AccessPolicies {

    private static final Pattern RATE_FETCH = Pattern.compile("(sc([0-9])?|src)_(http_req_rate|conn_rate|conn_cur)");

    private static final Pattern REALM = Pattern.compile("realm=\"([^\"]+)\"");

    private AccessPolicies() {}

    /** Its name is that of the users file. */
    static Criterion authenticated(Directive userlist, List<String> groups) {
        String file = new UniqueNames().take(userlist.arg(0) + "-" + String.join("-", groups)) + ".htpasswd";
        return Criterion.of(Subject.AUTHENTICATED, file, Comparison.PRESENT, List.of());
    }

    static RuleState.Tracker tracker(ProxyRule rule, RuleState state, HaproxyModel model, boolean http) {
        SampleExpression key = SampleExpression.parse(rule.arg(0));
        String name = Objects.requireNonNullElse(
                rule.readAfter("table"), rule.section().name());
        ProxySection table = rule.args().contains("table") ? model.table(rule.section(), name) : rule.section();
        String header =
                key.fetch().startsWith("cook") ? "Cookie" : key.argument().replaceFirst(",.*", "");
        HeaderChanges.Change edit = state.headers.of(header);
        // A rate-limit reads the whole header, as the client sent it.
        boolean forgeable = edit.removes() || !edit.values().isEmpty() || FormatText.isProxyChain(header);
        return new RuleState.Tracker(
                key,
                forgeable || !table.name().equals(name) ? null : table,
                http && rule.ruleSet().matches("http-request|tcp-request content"));
    }

    /** Its name is that of the table. Its values are the rate or maximum, and the kind and name of the key. */
    static Condition overRate(
            String fetch, String argument, AclPatterns patterns, RuleState state, ProxyRule rule, HaproxyModel model) {
        Matcher rate = RATE_FETCH.matcher(fetch);
        if (!rate.matches()) {
            throw Untranslatable.keyword("sample fetch", fetch);
        }
        String counter = rate.group(2) == null ? argument.replaceFirst(",.*", "") : rate.group(2);
        RuleState.Tracker tracker = fetch.startsWith("src")
                ? state.trackers.values().stream()
                        .filter(tracked -> tracked.key().fetch().equals("src"))
                        .filter(tracked -> model.table(rule.section(), argument).equals(tracked.table()))
                        .findFirst()
                        .orElse(null)
                : state.trackers.get(counter);
        if (tracker == null && !fetch.startsWith("src")) {
            return Condition.FALSE;
        }
        boolean ofConnections = rate.group(3).startsWith("conn") && (tracker == null || !tracker.perRequest());
        // Before the track rule, the count lacks the connection that is being tested.
        int uncounted = ofConnections && tracker == null ? 1 : 0;
        if (uncounted > 0) {
            tracker =
                    new RuleState.Tracker(SampleExpression.parse("src"), model.table(rule.section(), argument), false);
        }
        ProxySection owner = tracker == null ? null : tracker.table();
        String named = fetch.startsWith("sc_") ? argument.replaceFirst("[^,]*,?", "") : argument;
        Directive table = owner == null ? null : owner.last("stick-table");
        boolean concurrent = rate.group(3).equals("conn_cur");

        Matcher period = Pattern.compile(concurrent ? "conn_cur" : rate.group(3) + "\\((\\w+)\\)")
                .matcher(table == null ? "" : String.join(" ", table.args()));
        List<String> limit = patterns.values();
        if (tracker == null
                || owner == null
                || table == null
                || !(named.isEmpty() || named.equals(owner.name()))
                || !period.find()
                || limit.size() != 2
                || !limit.get(0).matches("g[te]")) {
            throw new Untranslatable("this is no plain limit on a tracked request rate; write a rate-limit by hand");
        }
        SampleExpression key = tracker.key();
        String kind = key.converters().isEmpty() ? keyKind(key.fetch()) : null;
        int allowed = Words.number(limit.get(1)) - (limit.get(0).equals("ge") ? 1 : 0) + uncounted;
        if (kind == null || allowed < 1) {
            throw new Untranslatable(
                    "rate-limit counts by address, header, cookie or query parameter; write it by hand");
        }
        StickTableOptions.report(table, model.out());
        if (concurrent && ofConnections) {
            return ConnectionLimits.above(owner, "max", String.valueOf(allowed), rule);
        } else if (concurrent) {
            return Condition.of(Criterion.of(
                    Subject.OVER_CONCURRENCY,
                    owner.name(),
                    Comparison.EQUALS,
                    List.of(String.valueOf(allowed), kind, key.argument())));
        }
        if (table.args().contains("peers")) {
            model.out()
                    .refusedGuard(
                            table,
                            "each node would count alone; divide the limit, or give a rate-limit scope: cluster");
        }
        long millis = Math.max(1, Words.time(period.group(1)).toMillis());
        String time = millis % 1000 != 0 ? millis + "ms" : millis == 1000 ? "s" : millis / 1000 + "s";
        if (ofConnections) {
            return ConnectionLimits.above(owner, "rate", allowed + "/" + time, rule);
        }
        List<String> values = List.of(allowed + "/" + time, kind, key.argument());
        if (!model.isOnlyRate(owner, values.get(0))) {
            throw new Untranslatable(
                    "different limits that share a stick table would each count alone; give each a table");
        }
        return Condition.of(Criterion.of(Subject.OVER_RATE, owner.name(), Comparison.EQUALS, values));
    }

    /** Millrace's word for what a sample fetch takes from a request; null if it has none. */
    static @Nullable String keyKind(String fetch) {
        return switch (fetch) {
            case "src" -> "source";
            case "hdr", "fhdr", "hdr_ip" -> "header";
            case "cook", "cookie", "res.cook" -> "cookie";
            case "urlp", "url_param" -> "query";
            default -> null;
        };
    }

    /** The value of {@code by} or {@code on}. */
    static Object key(String kind, String name) {
        return kind.equals("source")
                ? kind
                : Mapping.of(kind, AclTranslator.headerName(name.replaceFirst(",-?1$", "")));
    }

    /**
     * Adds the policy that turns away the requests which fail a test.
     *
     * @param failed the routes of these requests, which must all be refusals
     */
    static void add(
            Criterion test,
            List<DraftRoute> failed,
            Mapping policies,
            Directive line,
            Translation out,
            boolean trustsProxies) {
        boolean concurrent = test.subject() == Subject.OVER_CONCURRENCY;
        String key = test.subject() == Subject.AUTHENTICATED ? "auth" : concurrent ? "concurrency-limit" : "rate-limit";
        if (policies.has(key) || !failed.stream().allMatch(DraftRoute::refuses)) {
            throw new Untranslatable(
                    "a route has one " + key + ", which can only turn requests away; write it by hand");
        }
        if (test.subject() == Subject.AUTHENTICATED) {
            Matcher realm = REALM.matcher(failed.toString());
            policies.put(
                    key,
                    Mapping.of(
                            "basic",
                            Mapping.of("users-file", test.name()).put("realm", realm.find() ? realm.group(1) : null)));
            out.needsAction(
                    line,
                    "passwords are not copied; add the users with `htpasswd -B " + test.name()
                            + " USER`. Failed logins get 401");
        } else {
            List<String> values = test.values();
            Object by = key(values.get(1), values.get(2));
            policies.put(
                    key,
                    Mapping.of("by", by.equals("source") ? null : by)
                            .put(
                                    concurrent ? "max" : "rate",
                                    concurrent ? Integer.valueOf(values.get(0)) : values.get(0))
                            .put("group", new UniqueNames().take(test.name())));
            out.differs(line, "requests above the limit get 429 and are not counted");
            if (!trustsProxies && values.get(1).equals("header")) {
                ProxyReports.noteLimit(values.get(2).replaceFirst(",.*", ""), line, out);
            }
        }
    }
}
