package io.millrace.proxy.feature.policy.cookies;

import io.millrace.proxy.config.CookieConfig.SameSite;
import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.Locale;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The policy {@code response-cookies}. An attribute that is null stays as each cookie has it. */
@NullMarked
record ResponseCookiesConfig(
        @Nullable Boolean secure,
        @Nullable Boolean httpOnly,
        @Nullable SameSite sameSite) implements PolicyConfig {

    @Override
    public String sample() {
        return "response-cookies: { secure: true }";
    }

    @Override
    public String describe() {
        StringJoiner parts = new StringJoiner(", ", "response-cookies: ", "");
        if (secure != null) {
            parts.add(secure ? "secure" : "not secure");
        }
        if (httpOnly != null) {
            parts.add(httpOnly ? "http-only" : "not http-only");
        }
        if (sameSite != null) {
            parts.add("same-site " + sameSite.name().toLowerCase(Locale.ROOT));
        }
        return parts.toString();
    }
}
