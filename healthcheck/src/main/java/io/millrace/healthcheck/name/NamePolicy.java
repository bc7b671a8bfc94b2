package io.millrace.healthcheck.name;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who is asked for the addresses of host names, and how long an answer holds.
 *
 * @param servers asked in this order; none for those of the system
 * @param families which addresses count
 * @param timeout of one question to one server
 * @param minTtl how long an answer holds at least
 * @param maxTtl how long an answer holds at most
 * @param negativeTtl how long after a first failure the question is asked again
 * @param search domains appended to a name that does not exist as written; null for those of the system
 * @param holdObsolete how long an address stays in use after the last answer that contained it
 */
public record NamePolicy(
        List<InetSocketAddress> servers,
        Families families,
        Duration timeout,
        Duration minTtl,
        Duration maxTtl,
        Duration negativeTtl,
        @Nullable List<String> search,
        Duration holdObsolete) {

    /**
     * Which of a name's addresses count.
     *
     * <p>Why: most servers with addresses of both families are one machine, which would count twice.
     */
    public enum Families {
        /** IPv6 addresses count if there is none of IPv4, or no route to it. See also {@link KnownName#fallback}. */
        IPV4_FIRST,
        /** The reverse. */
        IPV6_FIRST,
        BOTH
    }

    public NamePolicy {
        servers = List.copyOf(servers);
        search = search == null ? null : List.copyOf(search);
    }

    /** A policy with the search list of the system, in which each answer replaces the previous one. */
    public NamePolicy(
            List<InetSocketAddress> servers,
            Families families,
            Duration timeout,
            Duration minTtl,
            Duration maxTtl,
            Duration negativeTtl) {
        this(servers, families, timeout, minTtl, maxTtl, negativeTtl, null, Duration.ZERO);
    }
}
