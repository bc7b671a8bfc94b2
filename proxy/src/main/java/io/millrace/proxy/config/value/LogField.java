package io.millrace.proxy.config.value;

import java.util.Locale;

/** What a line of the access log can tell; the name in a pattern and in JSON is that of the constant in lower case. */
public enum LogField {
    /** When it began, as {@code 2026-11-23T15:04:05.123Z}. */
    TIME,
    /** The same, as the common log format writes it. */
    TIME_COMMON,
    /** The same, as HAProxy writes it. */
    TIME_HAPROXY,
    LISTENER,
    /** The port on which the listener accepted the client. */
    LISTENER_PORT,
    /** {@code http} or {@code https}: what a trusted proxy reports, or else the listener's. */
    SCHEME,
    /** {@code HTTP/1.1}, {@code HTTP/2.0}, {@code tcp}, {@code udp}. */
    PROTOCOL,
    /** The client's address, without its port. */
    CLIENT,
    CLIENT_PORT,
    /** The client's address as the X-Forwarded-For of trusted proxies has it. */
    REAL_CLIENT,
    /** The user that {@code auth} has authenticated. */
    USER,
    METHOD,
    /** What was asked for, with its query. */
    TARGET,
    /** What was asked for, without its query. */
    PATH,
    /** The query, without its question mark. */
    QUERY,
    /** The query with its question mark, unless it is empty. */
    QUERY_SUFFIX,
    HOST,
    /** The same in lower case. */
    HOST_LOWER,
    /** Method, target and protocol, as in a request line. */
    REQUEST,
    STATUS,
    /** As nginx logs it: without a response, 499 if the client closed the connection, else 444. */
    STATUS_COMMON,
    /** As HAProxy logs it: -1 without a response. */
    STATUS_HAPROXY,
    /** Of the client's body, or of all it sent where no HTTP is read. */
    BYTES_IN,
    /** Of the answer's body, or of all the client was sent where no HTTP is read. */
    BYTES_OUT,
    /** How many the client has sent, where it sends datagrams. */
    DATAGRAMS_IN,
    /** How many it was sent. */
    DATAGRAMS_OUT,
    /** The route's name, or else its host and path. */
    ROUTE,
    /** What the policies did, such as {@code rate-limit:allowed,rewrite:applied}. */
    POLICIES,
    POOL,
    ZONE,
    /** Of the endpoint: 0 for a primary zone. */
    TIER,
    ENDPOINT,
    /** What became of the tie between the client and its endpoint, in one word. */
    AFFINITY,
    /** How often it was sent once more. */
    RETRIES,
    /** Who ended it and in which phase, in two letters. */
    ENDED,
    /** Why it failed, in one word. */
    FAILURE,
    /** A detail of the failure in one word, such as {@code expired}. */
    REASON,
    /** From the first byte of the request's head to its last, in milliseconds, as the following. */
    REQUEST_MS,
    /** From there until an endpoint was found and a connection to it begun, or one at rest taken. */
    QUEUE_MS,
    /** Until that connection was open. */
    CONNECT_MS,
    /** Until the answer's head was there. */
    RESPONSE_MS,
    /** Until the answer's last byte was handed on. */
    DATA_MS,
    /** All of it. */
    TOTAL_MS,
    /** The five of HAProxy, in whole milliseconds; -1 for what was not reached. */
    HAPROXY_TIMES,
    TLS_VERSION,
    TLS_CIPHER,
    /** The name asked for in the TLS handshake. */
    SERVER_NAME,
    /** The common name of the client's certificate. */
    CLIENT_NAME,
    /** X-Request-ID as the endpoint was sent it. */
    REQUEST_ID,
    /** The field of this name as the endpoint was sent it: version, trace, span, flags. */
    TRACEPARENT,
    /** For a request that tested another endpoint than its usual one, {@code used} or {@code discarded}. */
    TRIAL,
    /** The request headers that the listener dropped, such as {@code x_id:underscore-names}. */
    DROPPED_HEADERS;

    private final String word = name().toLowerCase(Locale.ROOT);

    /** The name in a pattern. */
    public String word() {
        return word;
    }

    static LogField ofWordOrNull(String word) {
        for (LogField field : values()) {
            if (field.word.equals(word)) {
                return field;
            }
        }
        return null;
    }
}
