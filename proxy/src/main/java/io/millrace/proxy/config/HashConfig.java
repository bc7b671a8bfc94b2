package io.millrace.proxy.config;

/**
 * How the endpoint of a request or connection follows from a key.
 *
 * @param on what the key is made of
 * @param name of the header, cookie or query parameter; null for the others
 * @param boundedLoad the factor of its share that an endpoint may have under way, at least 1; 0 for no bound
 */
public record HashConfig(On on, String name, double boundedLoad) {

    /** What a key is made of; the client's address stands in where a request has none of it. */
    public enum On {
        SOURCE,
        HEADER,
        COOKIE,
        QUERY,
        PATH,
        /** The path with the query. */
        TARGET
    }
}
