package io.millrace.proxy.feature.policy.cookies;

import io.millrace.proxy.config.CookieConfig.SameSite;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The keys of the policy {@code response-cookies}. */
@NullMarked
public final class ResponseCookiesSpec extends PolicyType<Values, ResponseCookiesConfig> {

    private static final Key<Boolean> SECURE =
            Key.optional("secure", Scalars.bool(), "unchanged", "Add (true) or remove (false) the attribute Secure");
    private static final Key<Boolean> HTTP_ONLY = Key.optional(
            "http-only", Scalars.bool(), "unchanged", "Add (true) or remove (false) the attribute HttpOnly");
    private static final Key<SameSite> SAME_SITE =
            Key.optional("same-site", Scalars.oneOf(SameSite.class), "unchanged", "Set the attribute SameSite");

    private static final Key<Values> KEY = Key.optional(
            "response-cookies",
            new Section(List.of(SECURE, HTTP_ONLY, SAME_SITE)),
            "none",
            "Attributes for every Set-Cookie. A route's replace the listener's (http only)");

    public ResponseCookiesSpec() {
        super(KEY, Phase.RESPONSE, Merge.REPLACE);
    }

    @Override
    public ResponseCookiesConfig build(Values cookies) {
        return new ResponseCookiesConfig(cookies.of(SECURE), cookies.of(HTTP_ONLY), cookies.of(SAME_SITE));
    }

    @Override
    public void check(Located<Values> cookies, Reading reading) {
        Values values = cookies.value();
        if (Stream.of(SECURE, HTTP_ONLY, SAME_SITE).noneMatch(values::says)) {
            reading.refuse(cookies.spot(), "no attribute (expected: secure, http-only or same-site)");
        } else if (values.of(SAME_SITE) == SameSite.NONE && Boolean.FALSE.equals(values.of(SECURE))) {
            reading.refuse(
                    values.located(SAME_SITE).spot(),
                    "same-site none beside secure: false (expected: secure: true, since browsers refuse such a cookie"
                            + " otherwise)");
        }
    }

    @Override
    public void compile(ResponseCookiesConfig config, PolicyContext context, PlanBuilder plan) {
        CookieAttributes attributes = new CookieAttributes(config, context.scope());
        plan.filterResponses((request, response) -> response.filterCookies(attributes));
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : proxycookieflags : write response-cookies: { secure: true, http-only: true }");
    }
}
