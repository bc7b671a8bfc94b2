package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.feature.policy.files.HotFiles.Cached;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.Forward;
import io.millrace.proxy.traffic.policy.LocalAction;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Pause;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.ProxyAction;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.route.OwnPath;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Responds with the file that the request path names below a root directory. On a {@code fastcgi} route, a request for
 * one of its {@link Scripts} continues to the pool.
 *
 * <p>Threading: any worker.
 */
@NullMarked
final class StaticFiles implements LocalAction {

    private static final long LOOKUP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final AtomicLong NEXT_ID = new AtomicLong();

    private static final LocalResponse METHOD_NOT_ALLOWED = LocalResponse.error(405, "method not allowed")
            .header("Allow", "GET, HEAD")
            .build();
    private static final LocalResponse NOT_FOUND = error(404, "not found", "file_not_found");
    private static final LocalResponse FORBIDDEN = error(403, "permission denied", "file_forbidden");
    private static final LocalResponse UNREADABLE = error(500, "the file cannot be read", "file_error");
    private static final LocalResponse OVERLOADED = LocalResponse.error(503, "too many file requests")
            .failure("files_overloaded")
            .outcome(Outcome.SHED)
            .build();

    /** Tells this route's entries in {@link HotFiles} from those of other routes and configurations. */
    private final long id = NEXT_ID.incrementAndGet();

    private final PrivateFiles hidden;
    private final FileLookup lookup;
    private final boolean mounted;
    private final PathForm pathForm;
    private final @Nullable Scripts scripts;
    private final FileThreads threads;
    private final @Nullable ProxyAction otherwise;
    private final @Nullable PolicyCounter forwarded;
    private final PolicyCounter served;
    private final PolicyCounter notFound;
    private final PolicyCounter refused;
    private final PolicyCounter failed;

    /**
     * @param policy the key under which outcomes are counted
     * @param mounted whether a rewrite maps the route's prefix to a directory, so that the bare prefix needs a redirect
     */
    StaticFiles(
            String policy,
            StaticConfig config,
            boolean mounted,
            @Nullable Scripts scripts,
            FileThreads threads,
            PolicyContext context) {
        PolicyScope scope = context.scope();
        String pool = config.elsePool();
        this.hidden = context.part(PrivateFiles.class);
        this.lookup = new FileLookup(config, fallbackPaths(config, context), threads, hidden, scripts != null);
        this.mounted = mounted;
        this.pathForm = context.match().pathForm();
        this.scripts = scripts;
        this.threads = threads;
        this.otherwise = pool == null ? null : new Forward(context.pool(pool));
        this.forwarded = pool == null ? null : scope.counter(policy, "forwarded");
        this.served = scope.counter(policy, "served");
        this.notFound = scope.counter(policy, "not_found");
        this.refused = scope.counter(policy, "refused");
        this.failed = scope.counter(policy, "failed");
    }

    /** The paths under which clients ask for the fallback itself. Outside the roots it has none. */
    private static List<OwnPath> fallbackPaths(StaticConfig config, PolicyContext context) {
        if (config.fallback() == null) {
            return List.of();
        }
        return config.fallbackBelowRoots()
                .map(path -> Objects.requireNonNullElse(config.stripPrefix(), "") + path)
                .map(pathsBefore(context))
                .flatMap(List::stream)
                .map(path -> new OwnPath(OwnPath.Kind.FALLBACK, path))
                .toList();
    }

    /** Gives the request paths that the route's policies change into a path. */
    static Function<String, List<String>> pathsBefore(PolicyContext context) {
        RouteConfig route = Objects.requireNonNull(context.route());
        return changed -> {
            Stream<String> paths = Stream.of(changed);
            for (PolicyConfig policy : route.policies().all()) {
                paths = paths.flatMap(path -> policy.pathsBefore(path, route.match()).stream());
            }
            return paths.toList();
        };
    }

    private static LocalResponse error(int status, String text, String failure) {
        return LocalResponse.error(status, text).failure(failure).build();
    }

    @Override
    public @Nullable ProxyAction otherwise() {
        return otherwise;
    }

    @Override
    public Decision apply(Request request) {
        RequestHead head = request.head();
        if (scripts == null && !reads(head)) {
            return forwardOr(request, METHOD_NOT_ALLOWED);
        }
        if (scripts == null && otherwise != null && head.upgradeRequested()) {
            return forwardOr(request, NOT_FOUND);
        }
        FileKey key = HotFiles.of(request.worker()).keyOf(cacheId(), head);
        // Without files, the search needs no disk.
        return scripts == null || scripts.hasFiles()
                ? serve(request, key)
                : respond(request, find(key, 0, request.worker()));
    }

    private static boolean reads(RequestHead head) {
        return head.method() == Method.GET || head.method() == Method.HEAD;
    }

    @Override
    public boolean needsRecord() {
        return scripts != null && scripts.needsRecord();
    }

    /** Responds as to a GET for {@code path}, whatever the request's own path and method. */
    Decision serve(Request request, String path) {
        return serve(request, FileKey.of(cacheId(), path));
    }

    /** Changes with each reload, which thereby drops the cached files. */
    private long cacheId() {
        return id + (hidden.version() << 40);
    }

    private Decision serve(Request request, FileKey key) {
        Worker worker = request.worker();
        LookupResult result = cached(worker, key);
        if (result == null && scripts != null) {
            result = shortcut(key, prefix -> cached(worker, FileKey.ofPrefix(cacheId(), prefix)));
        }
        return result == null ? lookUp(request, key.copy()) : respond(request, result);
    }

    private @Nullable LookupResult cached(Worker worker, FileKey key) {
        HotFiles hot = HotFiles.of(worker);
        long nowNanos = worker.nowNanos();
        Cached cached = hot.find(key, nowNanos);
        if (cached == null) {
            return null;
        }
        if (hot.needsRefresh(cached, nowNanos) && threads.tryReserveLookup()) {
            refresh(worker, cached.key(), hot.beginRefresh(cached));
        }
        return cached.result();
    }

    private @Nullable LookupResult shortcut(FileKey key, Function<String, @Nullable LookupResult> ofPrefix) {
        String requested = asRouted(key.path());
        return requested == null ? null : ScriptShortcuts.find(requested, ofPrefix);
    }

    /** Looks up the next prefix of a path that has led to a script. Requests for files cause no listings. */
    private void prepareShortcut(Worker worker, FileKey key) {
        shortcut(key, prefix -> {
            FileKey ofPrefix = FileKey.ofPrefix(cacheId(), prefix);
            LookupResult known = cached(worker, ofPrefix);
            if (known == null && threads.tryReserveLookup()) {
                // The placeholder keeps other requests from starting the same lookup.
                HotFiles.of(worker).put(ofPrefix, new LookupResult(LookupResult.Outcome.MISSING), worker.nowNanos());
                refresh(worker, ofPrefix, 0);
            }
            return known;
        });
    }

    private Decision lookUp(Request request, FileKey key) {
        if (!threads.tryReserveLookup()) {
            return counted(request, OVERLOADED);
        }
        Worker worker = request.worker();
        Pause pause = request.pause(LOOKUP_TIMEOUT_NANOS);
        threads.lookUp(() -> {
            long startNanos = worker.nowNanos();
            LookupResult result = find(key, 0, worker);
            pause.resume(
                    resumed -> {
                        try {
                            return respond(resumed, result);
                        } finally {
                            keep(worker, key, result, startNanos);
                            if (result.outcome() == LookupResult.Outcome.SCRIPT
                                    && result.script().hasManyPaths()) {
                                prepareShortcut(worker, key);
                            }
                        }
                    },
                    () -> discard(result));
        });
        return pause;
    }

    private void refresh(Worker worker, FileKey key, long largeBytes) {
        threads.lookUp(() -> {
            long startNanos = worker.nowNanos();
            LookupResult result = find(key, largeBytes, worker);
            try {
                worker.execute(() -> {
                    HotFiles.of(worker).endRefresh(largeBytes);
                    keep(worker, key, result, startNanos);
                });
            } catch (RejectedExecutionException stopped) {
                discard(result);
            }
        });
    }

    /** Threading: a file thread. */
    private LookupResult find(FileKey key, long largeBytes, Worker worker) {
        Scripts runnable = scripts;
        if (runnable != null && key.isOfPrefix()) {
            return lookup.resultOf(() -> runnable.newLookup().findForPrefix(key.path()));
        }
        String requested = asRouted(key.path());
        FilePath path = requested == null ? null : FilePath.parse(requested);
        if (path != null && mounted) {
            path = path.withTrailingSlash(key.requestedWithSlash());
        }
        boolean redirects = path != null && !path.trailingSlash() && !key.requestedWithSlash();
        FilePath file = path;
        Supplier<LookupResult> files = () -> lookup.find(file, redirects, largeBytes, worker);

        return runnable == null || requested == null
                ? files.get()
                : lookup.resultOf(() -> runnable.newLookup().find(requested, file, redirects, files));
    }

    /** PATH_INFO is split off after dot segments are resolved, so that the script is the one that routes have seen. */
    private @Nullable String asRouted(String path) {
        if (!path.startsWith("/")) {
            return path;
        }
        return switch (pathForm) {
            case DECODED -> PathView.reencoded(path);
            case NORMALIZED -> scripts == null ? path : PathView.normalized(path);
            case RAW -> path;
        };
    }

    private void keep(Worker worker, FileKey key, LookupResult result, long startNanos) {
        if (result.largeBytes() > 0 && !threads.hasSpareFiles()) {
            discard(result);
        } else {
            threads.lookupDelivered();
            HotFiles.of(worker).put(key, result, startNanos);
        }
    }

    private void discard(LookupResult result) {
        threads.lookupDelivered();
        result.release();
    }

    private Decision respond(Request request, LookupResult result) {
        if (result.isGuardedFrom(request)) {
            return withhold(request);
        }
        return switch (result.outcome()) {
            case FILE ->
                counted(
                        request,
                        scripts == null || reads(request.head())
                                ? result.variantFor(request).respond(request)
                                : METHOD_NOT_ALLOWED);
            case SCRIPT -> run(request, result.script());
            case DIRECTORY -> counted(request, redirectToDirectory(request.head()));
            case MISSING -> forwardOr(request, NOT_FOUND);
            case FORBIDDEN -> counted(request, FORBIDDEN);
            case UNREADABLE -> counted(request, UNREADABLE);
            case OVERLOADED -> counted(request, OVERLOADED);
        };
    }

    private Decision withhold(Request request) {
        boolean forwards = forwarded != null && scripts == null;
        request.record(forwards ? Objects.requireNonNull(forwarded) : notFound, "guarded_file");
        return forwards ? Decision.CONTINUE : NOT_FOUND;
    }

    private Decision run(Request request, Script script) {
        List<RoutePlan> limiting = new ArrayList<>();
        for (OwnPath path : script.ownPaths()) {
            if (request.owner().isGuarded(path, limiting)) {
                return withhold(request);
            }
        }
        if (!Objects.requireNonNull(scripts).tryPrepare(request, script)) {
            return counted(request, NOT_FOUND);
        }
        request.record(Objects.requireNonNull(forwarded));
        return limiting.isEmpty() ? Decision.CONTINUE : request.continueWithLimitsOf(limiting);
    }

    /* A location that starts with two slashes, or with a slash and a backslash, would name another host. */
    private static LocalResponse redirectToDirectory(RequestHead head) {
        String path = text(head, head.pathStart(), head.pathEnd());
        int start = 0;
        while (path.startsWith("//", start)) {
            start++;
        }
        String query = text(head, head.pathEnd(), head.targetEnd());
        return LocalResponse.status(301)
                .header("Location", path.substring(start).replace("\\", "%5C") + "/" + query)
                .build();
    }

    private static String text(RequestHead head, int start, int end) {
        return new String(head.bytes(), start, end - start, StandardCharsets.ISO_8859_1);
    }

    private Decision forwardOr(Request request, LocalResponse withoutPool) {
        if (forwarded == null || scripts != null) {
            return counted(request, withoutPool);
        }
        request.record(forwarded);
        return Decision.CONTINUE;
    }

    private LocalResponse counted(Request request, LocalResponse response) {
        int status = response.status();
        request.record(status < 400 ? served : status == 404 ? notFound : status < 500 ? refused : failed);
        return response;
    }
}
