package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.config.Priority;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The policies of a route that act on the way to the backend.
 *
 * @param edits of the request's headers: the listener's, then the route's
 * @param interceptor may serve a request in place of its pool
 */
@NullMarked
public record Forwarding(
        List<RequestEdit> edits,
        List<RequestBodyStage.Factory> bodyStages,
        RouteTimeouts timeouts,
        @Nullable Retries retries,
        @Nullable Interceptor interceptor,
        @Nullable InternalRedirect internalRedirect,
        Priority priority,
        @Nullable Buffering buffering) {

    public static final Forwarding PLAIN = of(RouteTimeouts.INHERITED, Priority.NORMAL);

    public Forwarding {
        edits = List.copyOf(edits);
        bodyStages = List.copyOf(bodyStages);
    }

    /** For a request that the proxy makes itself, which has no other policy. */
    public static Forwarding of(RouteTimeouts timeouts, Priority priority) {
        return new Forwarding(List.of(), List.of(), timeouts, null, null, null, priority, null);
    }

    /** See {@link RequestBodyStage.Factory#rejects}. */
    public boolean rejectsBody(Request request, long totalBytes) {
        for (int i = 0; i < bodyStages.size(); i++) {
            if (bodyStages.get(i).rejects(request, totalBytes)) {
                return true;
            }
        }
        return false;
    }

    /** Applies the header edits. Call it once, after the session and hash keys have been read. */
    public void edit(Request request) {
        for (int i = 0; i < edits.size(); i++) {
            if (i == 0) {
                request.beginEdits();
            }
            edits.get(i).apply(request);
        }
    }
}
