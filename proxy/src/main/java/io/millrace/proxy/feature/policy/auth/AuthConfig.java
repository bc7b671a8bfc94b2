package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.value.ValueTemplate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** How a listener or route authenticates requests. */
@NullMarked
sealed interface AuthConfig extends PolicyConfig {

    @Override
    default Protection protection() {
        return isOff() ? Protection.NONE : Protection.AUTHENTICATION;
    }

    /** HTTP Basic authentication against the users of an htpasswd file. */
    record Basic(UsersFile users, String realm) implements AuthConfig {

        @Override
        public Object check(MatchConfig route) {
            return users.isInline() ? users : users.path();
        }

        @Override
        public String sample() {
            return "auth: { basic: { users: 'sample:$apr1$sample$A47mHn0dG9JsQkFD40wEG/' } }";
        }

        @Override
        public String describe() {
            return "auth: basic, realm \"" + realm + "\", users from "
                    + (users.isInline() ? "the configuration" : users.path());
        }
    }

    /**
     * A service decides on each request.
     *
     * @param path of the request to the service, with an optional query and variables
     * @param host of that request; null for the client's
     * @param headers of that request, in place of the client's and in this order
     * @param copyHeaders from a 2xx response of the service to the client's request
     * @param signIn where the client is redirected after a 401; null to pass the 401 on
     * @param signInParameter the query parameter of that redirect that holds the original URL
     */
    record Forward(
            String pool,
            String path,
            @Nullable String host,
            List<Map.Entry<String, ValueTemplate>> headers,
            boolean listenerEdits,
            List<String> copyHeaders,
            @Nullable String signIn,
            String signInParameter,
            SignInReturn signInReturn,
            Duration timeout)
            implements AuthConfig {

        @Override
        public Object check(MatchConfig route) {
            // The service may decide by the path, so its verdict holds for this route only.
            return route;
        }

        @Override
        public boolean decidesByPath() {
            return true;
        }

        @Override
        public Object pageCheck(MatchConfig route) {
            // The same service has admitted the request to the page's usual address.
            return List.of(pool, path, host == null ? "" : host, Set.copyOf(headers), listenerEdits);
        }

        @Override
        public List<String> loginHeaders(Predicate<String> filled) {
            return copyHeaders;
        }

        @Override
        public boolean withholds(String header) {
            return copyHeaders.stream().anyMatch(header::equalsIgnoreCase);
        }

        @Override
        public String sample() {
            return "auth: { forward: { pool: sample } }";
        }

        @Override
        public String describe() {
            return "auth: forward to pool " + pool + ", path " + path.replaceFirst("\\?.*", "")
                    + (copyHeaders.isEmpty() ? "" : ", copy " + String.join(", ", copyHeaders));
        }
    }

    /** What a redirect to the sign-in page includes of the requested URL. */
    enum SignInReturn {
        AUTO,
        URL,
        PATH,
        NONE
    }

    /** A bearer token must be signed with one of the keys and meet the rules. */
    record Jwt(KeySource keys, TokenRules rules) implements AuthConfig {

        @Override
        public String sample() {
            return "auth: { jwt: { issuer: sample, audience: sample, keys: sample.pem } }";
        }

        @Override
        public String describe() {
            return "auth: jwt, issuer " + String.join(" or ", rules.issuers()) + ", audience "
                    + String.join(" or ", rules.audiences())
                    + ", keys from " + keys.location().label()
                    + (rules.scopes().isEmpty() ? "" : ", scopes " + String.join(" ", rules.scopes()))
                    + rules.claims().stream()
                            .map(claim -> ", claim " + claim.name())
                            .collect(Collectors.joining());
        }
    }

    /** A route that is exempt from its listener's authentication. */
    record Off() implements AuthConfig {

        @Override
        public boolean isOff() {
            return true;
        }

        @Override
        public String describe() {
            return "auth: off";
        }
    }
}
