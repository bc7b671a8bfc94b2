package io.millrace.proxy.control.admin;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.netty.handler.codec.http.HttpResponseStatus;

/**
 * Who asks, for the log.
 *
 * @param name of the token, or of the certificate; {@link #ANYBODY} where nobody has to show anything
 * @param address from where
 * @param readOnly whether the request has a token of {@code read-token-file}
 */
public record Caller(String name, String address, boolean readOnly) {

    static final String ANYBODY = "anonymous";

    /** The response of {@code GET /whoami}. */
    record Identity(
            @JsonPropertyDescription("The token's name or the certificate's subject; anybody without authentication")
            String name,

            @JsonPropertyDescription("Whether the token is one of admin.read-token-file")
            boolean readOnly) {}

    /** Lets the console hide its controls. */
    public static Route route() {
        return Route.get(
                        "/whoami",
                        "Show the caller's name, and whether its token is read-only",
                        Identity.class,
                        call -> Answer.json(
                                new Identity(call.caller().name(), call.caller().readOnly())))
                .thatIsNeverShared();
    }

    /** Whether the caller may lack the right to read the configuration. Without credentials it can be any user. */
    public boolean mayBeOutsider() {
        return readOnly || name.equals(ANYBODY);
    }

    boolean mayUse(Route route) {
        return !readOnly || !route.privileged();
    }

    /** The response for a route that it may not use. */
    Problem refusal() {
        return new Problem(
                HttpResponseStatus.FORBIDDEN,
                "permission denied: the token of " + name + " is read-only (expected: a token of admin.token-file to"
                        + " make changes, tap or read the configuration)");
    }

    @Override
    public String toString() {
        return name + " from " + address;
    }
}
