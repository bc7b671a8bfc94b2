package io.millrace.proxy.config.policy;

import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The settings of one policy on a listener or route. */
@NullMarked
public interface PolicyConfig {

    /** How a policy refuses requests. */
    enum Protection {
        NONE,
        /** Limits the rate of requests, or their number at one time. */
        RATE_LIMIT,
        /** Refuses some clients, or all. */
        DENY,
        /** Admits only known addresses. */
        ALLOW,
        /** Admits only known users. */
        AUTHENTICATION
    }

    /** One line for {@code check --explain} that starts with the policy's key. It contains no secret. */
    String describe();

    /**
     * A policy for the warm-up that runs the same code, as an entry of a YAML flow mapping; empty for none. An action must
     * have one. It has none of the user's values, and admits the sample clients. It may name the pools {@code sample} and
     * {@code second}, the certificate {@code sample.pem}, and the directory {@code www} with an {@code index.html}.
     */
    default String sample() {
        return "";
    }

    /** That line for one client, with the verdict if the address decides it. */
    default String describe(InetAddress client) {
        return describe();
    }

    default Protection protection() {
        return Protection.NONE;
    }

    /** Whether it refuses some requests, so that no other spelling of a path may lead around its route. */
    default boolean protects() {
        return protection() != Protection.NONE;
    }

    /** For a policy that protects: a value that is equal on two routes if a request that passes one passes both. */
    default Object check(MatchConfig route) {
        return this;
    }

    /** For a policy that protects: whether it may judge by the path, and so miss a spelling that it does not expect. */
    default boolean decidesByPath() {
        return false;
    }

    /** The same as {@link #check} for a file that is served as an index or fallback; null if the policy does not guard such a file. */
    default @Nullable Object pageCheck(MatchConfig route) {
        return check(route);
    }

    /** The request paths that it changes into {@code path}, as far as they are known. */
    default List<String> pathsBefore(String path, MatchConfig route) {
        return List.of(path);
    }

    /** Whether it only exempts a route from the listener's policy. It is then not compiled. */
    default boolean isOff() {
        return false;
    }

    /** Its edits of forwarded headers, as text that is equal in every process. It may contain secrets. */
    default String requestEdits() {
        return "";
    }

    /** The names of the forwarded headers whose values it makes from headers of the client. */
    default List<String> derivedRequestHeaders() {
        return List.of();
    }

    /** The request headers that it fills from a login, or from a header whose lower-case name passes {@code filled}. */
    default List<String> loginHeaders(Predicate<String> filled) {
        return List.of();
    }

    /** Whether it may keep the client's value of this header from the backend. */
    default boolean withholds(String header) {
        return false;
    }

    /** Whether it edits request headers that its settings do not name. */
    default boolean mayEditAnyHeader() {
        return false;
    }

    /** Whether it replaces the path prefix that the route matched. */
    default boolean replacesPrefix() {
        return false;
    }
}
