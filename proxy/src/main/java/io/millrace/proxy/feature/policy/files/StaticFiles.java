package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.feature.policy.files.FileVersion.Conditions;
import io.millrace.proxy.traffic.policy.BodySource;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalAction;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Pause;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Responds with the file that the request path names below a root directory. */
@NullMarked
final class StaticFiles implements LocalAction {

    private static final long LOOKUP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final HeaderName IF_MATCH = HeaderName.of("If-Match");
    private static final HeaderName IF_UNMODIFIED_SINCE = HeaderName.of("If-Unmodified-Since");
    private static final HeaderName IF_NONE_MATCH = HeaderName.of("If-None-Match");
    private static final HeaderName IF_MODIFIED_SINCE = HeaderName.of("If-Modified-Since");
    private static final HeaderName IF_RANGE = HeaderName.of("If-Range");
    private static final HeaderName RANGE = HeaderName.of("Range");

    private static final LocalResponse METHOD_NOT_ALLOWED = LocalResponse.error(405, "method not allowed")
            .header("Allow", "GET, HEAD")
            .build();

    private final DocumentRoot root;
    private final boolean mounted;
    private final FileThreads threads;
    private final PolicyCounter served;
    private final PolicyCounter notFound;
    private final PolicyCounter refused;
    private final PolicyCounter failed;

    /** @param mounted whether a rewrite maps the route's prefix to a directory, so that the bare prefix needs a redirect */
    StaticFiles(StaticConfig config, boolean mounted, FileThreads threads, PolicyScope scope) {
        this.mounted = mounted;
        this.root = new DocumentRoot(
                config.root(),
                config.index().stream().map(name -> checked("/" + name)).toList(),
                config.fallback() == null ? null : checked(config.fallback()));
        this.threads = threads;
        this.served = scope.counter("static", "served");
        this.notFound = scope.counter("static", "not_found");
        this.refused = scope.counter("static", "refused");
        this.failed = scope.counter("static", "failed");
    }

    private static FilePath checked(String configured) {
        return Objects.requireNonNull(FilePath.parse(configured), configured);
    }

    @Override
    public Decision apply(Request request) {
        RequestHead head = request.head();
        if (head.method() != Method.GET && head.method() != Method.HEAD) {
            return counted(request, METHOD_NOT_ALLOWED);
        }
        String requested = text(head, head.pathStart(), head.pathEnd());
        String rewritten = head.forwardedPath();
        FilePath path = FilePath.parse(rewritten.isEmpty() ? "/" : rewritten);
        if (path == null) {
            // No file may be served under this name, but it can be a path of the application.
            FilePath fallback = root.fallback();
            return fallback == null ? counted(request, FileLookup.NOT_FOUND) : lookUp(request, fallback, null);
        }
        String query = text(head, head.pathEnd(), head.targetEnd());
        return lookUp(
                request,
                mounted ? path.withTrailingSlash(requested.endsWith("/")) : path,
                directoryLocation(requested, query));
    }

    private Decision lookUp(Request request, FilePath path, @Nullable String directoryLocation) {
        FileLookup lookup = new FileLookup(
                threads, request.worker(), path, directoryLocation, conditions(request), request.header(RANGE));
        if (!threads.tryReserveLookup()) {
            return counted(request, FileLookup.OVERLOADED);
        }
        Pause pause = request.pause(LOOKUP_TIMEOUT_NANOS);
        threads.lookUp(() -> {
            LocalResponse response = lookup.respond(root);
            pause.resume(resumed -> deliver(resumed, response), () -> discard(response));
        });
        return pause;
    }

    private static String text(RequestHead head, int start, int end) {
        return new String(head.bytes(), start, end - start, StandardCharsets.ISO_8859_1);
    }

    /* A location that starts with two slashes, or with a slash and a backslash, would name another host. */
    private static @Nullable String directoryLocation(String path, String query) {
        if (path.endsWith("/")) {
            return null;
        }
        int start = 0;
        while (path.startsWith("//", start)) {
            start++;
        }
        return path.substring(start).replace("\\", "%5C") + "/" + query;
    }

    private static Conditions conditions(Request request) {
        return new Conditions(
                list(request, IF_MATCH),
                request.header(IF_UNMODIFIED_SINCE),
                list(request, IF_NONE_MATCH),
                request.header(IF_MODIFIED_SINCE),
                request.header(IF_RANGE));
    }

    private static @Nullable String list(Request request, HeaderName name) {
        return request.find(name) < 0 ? null : request.head().list(name);
    }

    private LocalResponse counted(Request request, LocalResponse response) {
        int status = response.status();
        request.record(status < 400 ? served : status == 404 ? notFound : status < 500 ? refused : failed);
        return response;
    }

    private LocalResponse deliver(Request request, LocalResponse response) {
        threads.lookupDelivered();
        request.worker().memory().noteRead(response.body().length);
        return counted(request, response);
    }

    private void discard(LocalResponse response) {
        threads.lookupDelivered();
        BodySource source = response.source();
        if (source != null) {
            source.close();
        }
    }
}
