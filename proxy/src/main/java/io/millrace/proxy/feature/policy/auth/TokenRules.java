package io.millrace.proxy.feature.policy.auth;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a listener or route requires of a token's claims. Its methods do not allocate. */
@NullMarked
record TokenRules(
        List<String> issuers, List<String> audiences, List<Required> claims, List<String> scopes, long leewayMillis) {
    private static final String ANY = "*";

    /** A claim that must have one of the values, which are in the form of {@link Claims#headerText}. */
    record Required(String name, List<String> values) {

        boolean isIn(Claims token) {
            for (int i = 0; i < values.size(); i++) {
                if (values.get(i).equals(ANY) ? token.text().containsKey(name) : token.has(name, values.get(i))) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Why the token is not valid here and now; null if it is. */
    @Nullable
    TokenRefusal invalidity(Claims token, long nowMillis) {
        if (!isFromIssuer(token)) {
            return TokenRefusal.ISSUER;
        }
        if (!isForAudience(token)) {
            return TokenRefusal.AUDIENCE;
        }
        if (nowMillis - leewayMillis >= token.expiresMillis()) {
            return TokenRefusal.EXPIRED;
        }
        return nowMillis + leewayMillis < token.notBeforeMillis() ? TokenRefusal.EARLY : null;
    }

    private boolean isFromIssuer(Claims token) {
        for (int i = 0; i < issuers.size(); i++) {
            if (token.isFrom(issuers.get(i))) {
                return true;
            }
        }
        return false;
    }

    private boolean isForAudience(Claims token) {
        for (int i = 0; i < audiences.size(); i++) {
            if (audiences.get(i).equals(ANY) || token.isFor(audiences.get(i))) {
                return true;
            }
        }
        return false;
    }

    /** Why a token with a good signature does not admit the request; null if it does. */
    @Nullable
    TokenRefusal refusal(Claims token, long nowMillis) {
        TokenRefusal invalid = invalidity(token, nowMillis);
        if (invalid != null) {
            return invalid;
        }
        for (int i = 0; i < scopes.size(); i++) {
            if (!token.hasScope(scopes.get(i))) {
                return TokenRefusal.SCOPE;
            }
        }
        for (int i = 0; i < claims.size(); i++) {
            if (!claims.get(i).isIn(token)) {
                return TokenRefusal.CLAIM;
            }
        }
        return null;
    }
}
