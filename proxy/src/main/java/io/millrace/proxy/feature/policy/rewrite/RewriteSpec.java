package io.millrace.proxy.feature.policy.rewrite;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.schema.ForeignVariables;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.spec.MatchSpec;
import io.millrace.proxy.config.spec.PolicySpec;
import io.millrace.proxy.config.value.RegexType;
import io.millrace.proxy.config.value.UrlParts;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.feature.policy.rewrite.RewriteConfig.Replacement;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of the policy {@code rewrite}. */
@NullMarked
public final class RewriteSpec extends PolicyType<Values, RewriteConfig> {

    private static final int MAX_REFERENCES = 16;
    private static final String TO_EXPECTED = "a percent-encoded path with $1 or ${name} for groups, such as /new/$1";
    private static final Pattern REFERENCE = Pattern.compile("[$\\\\]([0-9])|\\$\\{(\\w+)}|\\$\\$|[$\\\\]");

    private static final Key<String> PREFIX =
            Key.optional("prefix", UrlParts.prefix(), "none", "Replaces the path prefix that the route matched");
    private static final Key<Pattern> REGEX = Key.optional(
            "regex",
            RegexType.of("a regular expression such as ^/old/(.*)"),
            "none",
            "Its first match in the path is replaced with to");
    private static final Key<Replacement> TO = Key.optional(
            "to",
            Scalars.text(TO_EXPECTED, 2048, "[!\"$-~]*", RewriteSpec::replacement),
            "none",
            "Replacement for regex. A query in it goes before the request's");
    private static final Key<ValueTemplate> HOST =
            Key.optional("host", UrlParts.host(), "the request's", "Host header for the backend");

    private static final Key<Boolean> RESPONSES = Key.withDefault(
            "responses",
            Scalars.bool(),
            "false",
            "Map the prefix and the backend's host back in Location, Content-Location, Refresh and Set-Cookie");

    private static final Key<Values> KEY = Key.optional(
            "rewrite",
            new Section(List.of(PREFIX, REGEX, TO, HOST, RESPONSES)),
            "none",
            "Change the path or host that the backend gets; on a listener, only without routes (http only)");

    public RewriteSpec() {
        super(KEY, Phase.REQUEST, Merge.REPLACE);
    }

    private static Replacement replacement(String text) throws Refused {
        UrlParts.checkPath(text.replaceFirst("\\?.*", ""), TO_EXPECTED);
        List<String> literals = new ArrayList<>();
        List<String> groups = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        int end = 0;
        for (Matcher reference = REFERENCE.matcher(text); reference.find(); end = reference.end()) {
            literal.append(text, end, reference.start());
            String group = reference.group(1) != null ? reference.group(1) : reference.group(2);
            if (group != null) {
                groups.add(group);
                literals.add(literal.toString());
                literal.setLength(0);
            } else if (reference.group().equals("$$")) {
                literal.append('$');
            } else {
                throw new Refused("a single " + reference.group() + " in", TO_EXPECTED + "; $$ for the sign");
            }
        }
        literals.add(literal.append(text, end, text.length()).toString());
        if (groups.size() > MAX_REFERENCES) {
            throw new Refused("too many groups in", "at most " + MAX_REFERENCES);
        }
        return new Replacement(text, List.copyOf(literals), List.copyOf(groups));
    }

    @Override
    public RewriteConfig build(Values rewrite) {
        return new RewriteConfig(
                rewrite.of(PREFIX), rewrite.of(REGEX), rewrite.of(TO), rewrite.of(HOST), rewrite.of(RESPONSES));
    }

    @Override
    public void check(Located<Values> rewrite, Reading reading) {
        Values values = rewrite.value();
        if (values.says(PREFIX) && values.says(REGEX)) {
            reading.refuse(values.located(REGEX).spot(), "regex beside prefix (expected: one of them)");
        } else if (values.says(REGEX) != values.says(TO)) {
            reading.refuse(rewrite.spot(), Section.missing(values.says(TO) ? REGEX : TO));
        } else if (Stream.of(PREFIX, REGEX, HOST, RESPONSES).noneMatch(values::says)) {
            reading.refuse(rewrite.spot(), "nothing to rewrite (expected: prefix, regex with to, host or responses)");
        }
        if (values.of(PREFIX) != null) {
            ForeignVariables.warnInConstant(
                    values.of(PREFIX), values.located(PREFIX).spot(), reading);
        }
        Pattern regex = values.of(REGEX);
        Replacement to = values.of(TO);
        if (regex == null || to == null) {
            return;
        }
        for (String group : to.groups()) {
            if (RewriteConfig.group(regex, group) < 0) {
                Refused unknown = new Refused("unknown group", "one of the " + regex.groupCount() + " groups of regex");
                reading.refuse(values.located(TO).spot(), unknown, group);
            }
        }
    }

    @Override
    public void checkOwner(Values owner, Reading reading) {
        Spot spot = owner.located(KEY).spot();
        List<Key<?>> effective = new ArrayList<>(PolicySpec.actionKeys());
        List<Key<?>> given = effective.stream().filter(owner::says).toList();
        PolicySpec.ACTIONS.stream()
                .filter(action -> !action.usesPath())
                .map(PolicyKey::key)
                .forEach(effective::remove);
        if (given.size() == 1 && !effective.contains(given.get(0))) {
            String names = effective.stream().map(Key::name).collect(Collectors.joining(", "));
            reading.refuse(
                    spot,
                    "rewrite has no effect on " + given.get(0).name() + " (expected: "
                            + names.replaceFirst(", (?=[^,]*$)", " or ") + ")");
        }
        if (owner.says(ListenerSpec.ROUTES)) {
            reading.refuse(spot, "rewrite beside routes (expected: rewrite in a route)");
        }
        MatchSpec.refusePrefix(owner, KEY, PREFIX, "regex with to", reading);
    }

    @Override
    public void compile(RewriteConfig config, PolicyContext context, PlanBuilder plan) {
        plan.filterRequests(new Rewrite(config, context.match(), context.listener(), context.scope()));
        if (config.responses()) {
            plan.filterResponses(new ResponseRewrite(config, context));
        }
    }

    /** A listener that has routes has no rewrite to switch off. */
    @Override
    public @Nullable PolicyConfig off() {
        return null;
    }
}
