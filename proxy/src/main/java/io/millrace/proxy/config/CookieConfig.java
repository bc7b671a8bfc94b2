package io.millrace.proxy.config;

import io.millrace.proxy.config.value.FileRef;
import java.time.Duration;

/**
 * The cookie by which a client names its endpoint.
 *
 * @param domain null for the host that was asked
 * @param maxAge null for as long as the browser runs
 * @param secretFile its secrets, one a line; null for one that this process makes up
 */
public record CookieConfig(
        String name,
        String path,
        String domain,
        Duration maxAge,
        Secure secure,
        boolean httpOnly,
        SameSite sameSite,
        FileRef secretFile) {

    /** Whether browsers send it over TLS only. */
    public enum Secure {
        /** Where it was given over TLS. */
        AUTO,
        ALWAYS,
        NEVER
    }

    /** Which requests that other sites cause carry it. */
    public enum SameSite {
        STRICT,
        LAX,
        NONE
    }
}
