package io.millrace.proxy.control.admin;

import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One thing that may be asked.
 *
 * @param path its segments; those in braces stand for whatever is there
 * @param summary one line for the API's document
 * @param query names that may stand in the query, with what each says
 * @param takes what the body is; null for none
 * @param gives what the answer is
 * @param otherwise the status that the same answer has when it is bad news; null for none
 * @param streams whether those who ask for {@code text/event-stream} are told as things happen
 * @param forAll whether nobody has to show who he is. It is answered at once, so it must not wait for anybody
 * @param delay why it may take seconds, which decides its thread
 * @param privileged whether it changes something or may show secrets, and so is closed to other local users and
 *     to read-only tokens
 */
public record Route(
        HttpMethod method,
        List<String> path,
        String summary,
        Map<String, String> query,
        Class<?> takes,
        Class<?> gives,
        HttpResponseStatus otherwise,
        boolean streams,
        boolean forAll,
        Delay delay,
        boolean privileged,
        Action action) {

    /** Why a request may take seconds. */
    public enum Delay {
        NONE,
        /** It runs on the loop, so callers who ask the same never share a response. */
        NEVER,
        /** Others have to do their part first: workers, name servers. */
        WAITS,
        /** It reads all metrics, and gives way to traffic meanwhile. */
        SCRAPES
    }

    /** What is done. */
    @FunctionalInterface
    public interface Action {
        Answer answer(Call call) throws Problem;
    }

    /** Something to be seen. */
    public static Route get(String path, String summary, Class<?> gives, Action action) {
        return new Route(
                HttpMethod.GET,
                segments(path),
                summary,
                Map.of(),
                null,
                gives,
                null,
                false,
                false,
                Delay.NONE,
                false,
                action);
    }

    /** Something to be done. */
    public static Route post(String path, String summary, Class<?> takes, Class<?> gives, Action action) {
        return new Route(
                HttpMethod.POST,
                segments(path),
                summary,
                Map.of(),
                takes,
                gives,
                null,
                false,
                false,
                Delay.NONE,
                true,
                action);
    }

    public Route openToAll() {
        return new Route(
                method, path, summary, query, takes, gives, otherwise, streams, true, delay, privileged, action);
    }

    /** The same with names that may stand in the query. */
    public Route asking(Map<String, String> names) {
        return new Route(
                method, path, summary, names, takes, gives, otherwise, streams, forAll, delay, privileged, action);
    }

    public Route thatWaits() {
        return with(Delay.WAITS);
    }

    /** The same for an action that returns at once, with a response that is only for its caller. */
    public Route thatIsNeverShared() {
        return with(Delay.NEVER);
    }

    public Route thatScrapes() {
        return with(Delay.SCRAPES);
    }

    private Route with(Delay reason) {
        return new Route(
                method, path, summary, query, takes, gives, otherwise, streams, forAll, reason, privileged, action);
    }

    /** The same, whose answer may also be bad news, with this status. */
    public Route or(HttpResponseStatus badNews) {
        return new Route(
                method, path, summary, query, takes, gives, badNews, streams, forAll, delay, privileged, action);
    }

    public Route thatIsPrivileged() {
        return new Route(method, path, summary, query, takes, gives, otherwise, streams, forAll, delay, true, action);
    }

    public Route thatStreams() {
        return new Route(
                method, path, summary, query, takes, gives, otherwise, true, forAll, delay, privileged, action);
    }

    Route doing(Action other) {
        return new Route(
                method, path, summary, query, takes, gives, otherwise, streams, forAll, delay, privileged, other);
    }

    /** Whether something is to be done, and not only to be seen. */
    boolean isOrder() {
        return !method.equals(HttpMethod.GET);
    }

    private static List<String> segments(String path) {
        return List.of(path.substring(1).split("/", -1));
    }

    /** What stands for the names in braces; null for a path that is not this one. */
    Map<String, String> matchOrNull(List<String> segments) {
        if (segments.size() != path.size()) {
            return null;
        }
        Map<String, String> named = new HashMap<>();
        for (int i = 0; i < segments.size(); i++) {
            String own = path.get(i);
            if (own.startsWith("{")) {
                named.put(own.substring(1, own.length() - 1), segments.get(i));
            } else if (!own.equals(segments.get(i))) {
                return null;
            }
        }
        return named;
    }
}
