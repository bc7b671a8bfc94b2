package io.millrace.plugin;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The headers of a request or response. A name matches in any case. A value has one character for each byte (ISO 8859-1).
 *
 * <p>Some backends read X_Tenant or X.Tenant as X-Tenant. If {@code onRequest} reads, sets or removes a name with hyphens,
 * such aliases are not forwarded.
 *
 * <p>An edit throws {@link IllegalArgumentException} for an invalid name, a control character in the value, a header that
 * frames the message or controls the connection (such as Content-Length), and beyond 200 edits or 32 KiB in one call.
 */
@NullMarked
public interface Headers {
    /**
     * The value of a header. The values of a repeated one are joined by commas, or by semicolons for Cookie, so that a
     * client cannot pass a check with one value and send the backend another.
     */
    Optional<String> get(String name);

    /** Each value of a header, in their order. */
    List<String> all(String name);

    /** A copy of all names, in lower case. */
    Set<String> names();

    /** Does {@link #remove} and then {@link #add}. A request's Host can be set, but not added or removed. */
    void set(String name, String value);

    /** Adds a header beside those of its name. */
    void add(String name, String value);

    /** Removes all headers of this name. */
    void remove(String name);
}
