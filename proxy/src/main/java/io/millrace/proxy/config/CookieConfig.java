package io.millrace.proxy.config;

import io.millrace.proxy.config.value.FileRef;
import java.time.Duration;

/**
 * The cookie by which a client names its endpoint.
 *
 * @param domain null for the host that was asked
 * @param maxAge null for as long as the browser runs
 * @param secretFile its secrets, one a line; null for one that this process makes up
 * @param noCache whether a response that gives the cookie is kept out of shared caches
 */
public record CookieConfig(
        String name,
        String path,
        String domain,
        Duration maxAge,
        Secure secure,
        boolean httpOnly,
        SameSite sameSite,
        FileRef secretFile,
        Mode mode,
        boolean noCache) {

    /** The longest value that stands for an endpoint. */
    public static final int MAX_VALUE = 128;

    /** The characters of RFC 6265, without the tilde that ends a prefix. */
    public static final String VALUE_FORM = "[!#-+\\--:<-\\[\\]-}]{1," + MAX_VALUE + "}";

    /** Who sets the cookie. Except with {@link #INSERT}, the application does, and gets it back. */
    public enum Mode {
        INSERT,
        /** The endpoint's value and a tilde go before the application's. */
        PREFIX,
        /** The endpoint's value replaces the application's. */
        REWRITE,
        /** The application writes the endpoint's value itself. */
        PASSIVE
    }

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
