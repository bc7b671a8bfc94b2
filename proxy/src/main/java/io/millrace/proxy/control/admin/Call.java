package io.millrace.proxy.control.admin;

import io.millrace.proxy.control.report.Words;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A request as a route sees it.
 *
 * @param names what stands in the path for the names in braces
 * @param query by name
 * @param body complete; empty for none
 */
public record Call(
        Caller caller, Map<String, String> names, Map<String, List<String>> query, HttpHeaders fields, byte[] body) {

    public String named(String name) {
        return names.get(name);
    }

    /** What the query must say. */
    public String text(String name) throws Problem {
        List<String> values = query.getOrDefault(name, List.of());
        if (values.size() != 1) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "expected: ?" + name + "=..., once");
        }
        return values.get(0);
    }

    /** A whole number of the query. */
    public int number(String name, int otherwise, int most) throws Problem {
        List<String> values = query.get(name);
        if (values == null) {
            return otherwise;
        }
        String value = values.get(0);
        if (values.size() > 1 || !value.matches("[0-9]{1,9}") || Integer.parseInt(value) > most) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, name + " (expected: a whole number 0.." + most + ")");
        }
        return Integer.parseInt(value);
    }

    /** One of some words of the query. */
    public <E extends Enum<E>> E word(String name, Class<E> type, E otherwise) throws Problem {
        List<String> values = query.get(name);
        if (values == null) {
            return otherwise;
        }
        for (E constant : type.getEnumConstants()) {
            if (values.equals(List.of(Words.word(constant)))) {
                return constant;
            }
        }
        String expected = Stream.of(type.getEnumConstants()).map(Words::word).collect(Collectors.joining(", "));
        throw new Problem(HttpResponseStatus.BAD_REQUEST, name + " (expected: " + expected + ")");
    }

    /** Whether the client wants to be told as things happen. */
    public boolean wantsEvents() {
        return fields.contains(HttpHeaderNames.ACCEPT, "text/event-stream", true);
    }

    /** The last event that the client knows; null for none. */
    public String lastEventOrNull() {
        return fields.get("last-event-id");
    }

    public <T> T body(Class<T> type) throws Problem {
        return Json.read(body, type);
    }
}
