package io.millrace.proxy.traffic.policy;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The complete response to a request that a policy sent to a pool.
 *
 * @param headers without hop-by-hop headers and Content-Length
 * @param body one character for each byte; empty if it was too large to keep
 * @param failed whether the pool gave no complete response; the status is then Millrace's own, such as 503 or 504
 * @param shed whether it failed because the pool is overloaded
 */
@NullMarked
public record SubrequestResponse(int status, List<Header> headers, String body, boolean failed, boolean shed) {

    /** One header line, with one character for each byte. */
    public record Header(String name, String value) {}

    /** The values of all headers with this name, in any case. */
    public List<String> values(String name) {
        return headers.stream()
                .filter(header -> header.name().equalsIgnoreCase(name))
                .map(Header::value)
                .toList();
    }
}
