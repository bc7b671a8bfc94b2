package io.millrace.plugin;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * One filter's copy of a request head. Any thread may use it. Its edits apply when the filter lets the request proceed.
 * After the filter's result it can still be read, but an edit throws {@link IllegalStateException}.
 */
@NullMarked
public interface FilterRequest {
    /** Such as {@code GET}. */
    String method();

    /** Whether the client used TLS, here or at a trusted proxy. */
    boolean secure();

    /** The host that the client asked for, in lower case, without a port or a final dot. */
    String host();

    /** The path and query as the client wrote them, or as a filter has set them. */
    String target();

    /**
     * Sets the path and query that the backend gets. The request keeps its route, whose {@code rewrite} then applies
     * to this target. The client gets 400 if the path belongs to another route with a guard that it has not passed.
     *
     * @throws IllegalArgumentException unless it starts with a slash, is percent-encoded and has no {@code ..} segment
     */
    void setTarget(String target);

    /**
     * The path of {@link #target}, decoded as UTF-8, with repeated slashes merged and dot segments resolved.
     *
     * <p>Backends disagree on a path with those, or with a semicolon, backslash, NUL, {@code %2F} or double escape. If
     * {@code onRequest} reads such a path here and proceeds, the client gets 400. Read {@link #target} to allow them.
     */
    String path();

    /** The decoded values of a query parameter, in their order. */
    List<String> query(String name);

    /** The headers, without the forwarding headers that Millrace does not believe from this client. */
    Headers headers();

    /** The address of the client, behind any trusted proxies. */
    InetAddress clientAddress();

    /** The route's name as in logs and metrics. */
    String route();

    /** The user whom an earlier {@code auth} policy or filter has identified. */
    Optional<String> user();

    /** A claim of the token that an earlier {@code auth.jwt} has verified. */
    Optional<String> claim(String name);

    /** The common name of the client certificate that this listener has verified. */
    Optional<String> certificateName();

    /** Names the user for the access log and later policies. The cache then treats the request as authenticated. */
    void setUser(String name);

    /** A thread-safe map in which this filter can keep values for {@link HttpFilter#onResponse}. */
    Map<String, Object> attributes();
}
