package io.millrace.proxy.feature.policy.cors;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The keys of the policy {@code cors}. */
@NullMarked
public final class CorsSpec extends PolicyType<Values, CorsConfig> {
    private enum Labels {
        ANY,
        ONE
    }

    private static final int MAX_ORIGINS = 256;
    private static final int MAX_NAMES = 64;
    private static final int MAX_LENGTH = 300;
    private static final String ORIGIN_EXPECTED =
            "an origin without a path, such as https://a.example or https://*.a.example:8443, or *";

    /** Browsers send these in upper case, however a script spells them. */
    private static final String NORMALIZED_METHODS = "(?i)DELETE|GET|HEAD|OPTIONS|POST|PUT";

    private static final Key<List<Located<OriginPattern>>> ORIGINS = Key.required(
            "origins",
            ListType.of(
                    "origins",
                    Scalars.text(ORIGIN_EXPECTED, MAX_LENGTH, OriginPattern.SYNTAX, CorsSpec::origin),
                    0,
                    MAX_ORIGINS),
            "Origins whose scripts may read responses, such as https://a.example, https://*.a.example or *");
    private static final Key<Labels> WILDCARD_LABELS = Key.withDefault(
            "wildcard-labels",
            Scalars.oneOf(Labels.class),
            "any",
            "How many labels the wildcard in https://*.a.example matches");
    private static final Key<List<Located<String>>> METHODS =
            names("methods", "method", "Methods that scripts may use besides GET, HEAD and POST; * for all");
    private static final Key<List<Located<String>>> HEADERS =
            names("headers", "header name", "Request headers that scripts may set; * for all");
    private static final Key<List<Located<String>>> EXPOSE_HEADERS =
            names("expose-headers", "header name", "Response headers that scripts may read; * for all");
    private static final Key<Boolean> CREDENTIALS = Key.withDefault(
            "credentials",
            Scalars.bool(),
            "false",
            "Let scripts read responses to requests with the user's cookies or login");
    private static final Key<Boolean> UNSAFE_ANY_ORIGIN = Key.withDefault(
            "unsafe-any-origin",
            Scalars.bool(),
            "false",
            "Accept credentials beside an origin such as *. Every website can then act as a logged-in user");
    private static final Key<Duration> MAX_AGE = Key.withDefault(
            "max-age", Scalars.duration("0s", "25000d"), "5s", "How long browsers may cache a preflight response");

    private static final Key<Values> KEY = Key.optional(
            "cors",
            new Section(List.of(
                    ORIGINS,
                    WILDCARD_LABELS,
                    METHODS,
                    HEADERS,
                    EXPOSE_HEADERS,
                    CREDENTIALS,
                    UNSAFE_ANY_ORIGIN,
                    MAX_AGE)),
            "none",
            "Cross-origin resource sharing. A route's replaces the listener's (http only)");

    public CorsSpec() {
        super(KEY, Phase.RESPONSE, Merge.REPLACE);
    }

    private static Key<List<Located<String>>> names(String key, String item, String description) {
        var token = Scalars.text("one " + item + ", or *", MAX_LENGTH, "[A-Za-z0-9!#$%&'*+.^_`|~-]+", text -> text);
        return Key.optional(key, ListType.of(item + "s", token, 0, MAX_NAMES), "none", description);
    }

    private static OriginPattern origin(String text) throws Refused {
        if (text.matches(".*:[0-9]+")) {
            Scalars.whole(text.substring(text.lastIndexOf(':') + 1), 1, 65535, "a port from 1 to 65535");
        }
        return OriginPattern.of(text);
    }

    @Override
    public CorsConfig build(Values cors) {
        return new CorsConfig(
                items(cors, ORIGINS).toList(),
                cors.of(WILDCARD_LABELS) == Labels.ONE,
                joined(items(cors, METHODS)
                        .map(name -> name.matches(NORMALIZED_METHODS) ? name.toUpperCase(Locale.ROOT) : name)),
                joined(items(cors, HEADERS)),
                joined(items(cors, EXPOSE_HEADERS)),
                cors.of(CREDENTIALS),
                cors.of(MAX_AGE).toSeconds());
    }

    private static <T> Stream<T> items(Values cors, Key<List<Located<T>>> key) {
        return cors.items(key).stream().map(Located::value);
    }

    private static String joined(Stream<String> names) {
        List<String> all = names.toList();
        return all.contains("*") ? "*" : String.join(", ", all);
    }

    @Override
    public void check(Located<Values> cors, Reading reading) {
        Values values = cors.value();
        if (Objects.equals(values.of(CREDENTIALS), true) && Objects.equals(values.of(UNSAFE_ANY_ORIGIN), false)) {
            CrossChecks.present(values.items(ORIGINS)).stream()
                    .filter(origin -> origin.value().admitsAnySite())
                    .forEach(origin -> reading.refuse(
                            origin.spot(),
                            "origin " + origin.value() + " with credentials lets every website act as a logged-in user"
                                    + " (expected: named origins, credentials: false, or unsafe-any-origin: true)"));
        }
    }

    @Override
    public void compile(CorsConfig config, PolicyContext context, PlanBuilder plan) {
        Cors cors = new Cors(config, context.scope());
        plan.filterRequestsFirst(cors);
        plan.filterResponses(cors::onResponse);
    }
}
