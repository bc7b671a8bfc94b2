package io.millrace.proxy.feature.policy.redirect;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.schema.ForeignVariables;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.MatchSpec;
import io.millrace.proxy.config.value.RegexType;
import io.millrace.proxy.config.value.UrlParts;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The keys of the action {@code redirect}. */
@NullMarked
public final class RedirectSpec extends PolicyType<Values, RedirectConfig> {

    private static final List<String> STATUSES = List.of("301", "302", "303", "307", "308");
    private static final String STATUS_EXPECTED = "301, 302, 303, 307 or 308";

    private static final Key<Integer> STATUS = Key.optional(
            "status",
            status(),
            "302, or 307",
            "Status code. If the path and query stay, the default is 307 for methods other than GET and HEAD");
    private static final Key<Scheme> SCHEME =
            Key.optional("scheme", Scalars.oneOf(Scheme.class), "the request's", "Scheme of the new URL");
    private static final Key<ValueTemplate> HOST =
            Key.optional("host", UrlParts.host(), "the request's", "Host of the new URL");
    private static final Key<Integer> PORT = Key.optional(
            "port",
            Scalars.whole(1, 65535),
            "the scheme's if scheme or host changes, else the request's",
            "Port of the new URL; 80 for http and 443 for https are left out");
    private static final Key<String> PREFIX =
            Key.optional("prefix", UrlParts.prefix(), "none", "Replaces the path prefix that the route matched");
    private static final Key<String> PATH =
            Key.optional("path", UrlParts.prefix(), "none", "Replaces the whole path; the query stays");
    private static final Key<ValueTemplate> LOCATION = Key.optional(
            "location",
            UrlParts.location(),
            "none",
            "The whole new URL, in place of the keys above. %{target} is the request's path and query");
    private static final Key<Pattern> REGEX = Key.optional(
            "regex",
            RegexType.of("a regular expression such as ^/old/(.*)"),
            "none",
            "Searched for in the path. In location, $1 to $9 are then its groups, and $$ is the sign");

    private static final List<Key<?>> PARTS = List.of(SCHEME, HOST, PORT, PREFIX, PATH);

    private static final Key<Values> KEY = Key.optional(
            "redirect",
            new Section(List.of(STATUS, SCHEME, HOST, PORT, PREFIX, PATH, LOCATION, REGEX)),
            "none",
            "Action: redirect to the request's URL with some parts replaced, or to a location (http only)");

    public RedirectSpec() {
        super(KEY, Phase.ACTION, Merge.REPLACE);
    }

    private static ScalarType<Integer> status() {
        ScalarType<Integer> number = Scalars.whole(301, 308);
        return new ScalarType<>(STATUS_EXPECTED, number.tags(), number.form(), text -> {
            if (!STATUSES.contains(text)) {
                throw new Refused("not a redirect status", STATUS_EXPECTED);
            }
            return Integer.valueOf(text);
        });
    }

    @Override
    public RedirectConfig build(Values redirect) {
        Scheme scheme = redirect.of(SCHEME);
        return new RedirectConfig(
                Objects.requireNonNullElse(redirect.of(STATUS), 0),
                scheme == null ? null : scheme.word(),
                redirect.of(HOST),
                Objects.requireNonNullElse(redirect.of(PORT), 0),
                redirect.of(PREFIX),
                redirect.of(PATH),
                redirect.of(LOCATION),
                redirect.of(REGEX));
    }

    @Override
    public void check(Located<Values> redirect, Reading reading) {
        Values values = redirect.value();
        if (values.of(LOCATION) != null) {
            ForeignVariables.warn(
                    values.of(LOCATION).text(), values.located(LOCATION).spot(), reading);
            checkGroups(values, reading);
        }
        for (Key<String> key : List.of(PREFIX, PATH)) {
            if (values.of(key) != null) {
                ForeignVariables.warnInConstant(
                        values.of(key), values.located(key).spot(), reading);
            }
        }
        List<Key<?>> parts = PARTS.stream().filter(values::says).toList();
        if (values.says(LOCATION) && !parts.isEmpty()) {
            reading.refuse(
                    values.located(parts.get(0)).spot(),
                    parts.get(0).name() + " beside location, which is the whole URL (expected: one of them)");
        } else if (values.says(PREFIX) && values.says(PATH)) {
            reading.refuse(values.located(PATH).spot(), "path beside prefix (expected: one of them)");
        } else if (values.says(REGEX) && !values.says(LOCATION)) {
            reading.refuse(redirect.spot(), Section.missing(LOCATION));
        } else if (!values.says(LOCATION) && parts.isEmpty()) {
            reading.refuse(
                    redirect.spot(),
                    "redirect to the same URL (expected: scheme, host, port, prefix, path or location)");
        }
    }

    private static void checkGroups(Values redirect, Reading reading) {
        ValueTemplate location = redirect.of(LOCATION);
        Pattern regex = redirect.of(REGEX);
        int highest = GroupLocation.highestGroup(location);
        if (regex == null ? !redirect.says(REGEX) && UrlParts.needsGroups(location) : highest > regex.groupCount()) {
            reading.refuse(
                    redirect.located(LOCATION).spot(),
                    "unknown group $" + highest + " (expected: a group of regex beside location)");
        }
    }

    @Override
    public void checkOwner(Values owner, Reading reading) {
        MatchSpec.refusePrefix(owner, KEY, PREFIX, "location", reading);
    }

    @Override
    public void compile(RedirectConfig config, PolicyContext context, PlanBuilder plan) {
        plan.action(new Redirect(config, context.match(), context.listener(), context.scope()));
    }

    @Override
    public boolean usesPath() {
        return false;
    }

    @Override
    public List<String> habits() {
        return List.of("listeners.redirect : code : write status");
    }
}
