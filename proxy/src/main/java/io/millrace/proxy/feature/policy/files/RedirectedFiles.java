package io.millrace.proxy.feature.policy.files;

import io.millrace.healthcheck.probe.Target;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.InternalRedirect;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Serves the file that a backend's X-Accel-Redirect names. Threading: any worker. */
@NullMarked
final class RedirectedFiles implements InternalRedirect {

    private static final HeaderName CONTENT_TYPE = HeaderName.of("Content-Type");
    private static final HeaderName SET_COOKIE = HeaderName.of("Set-Cookie");

    /** Without Vary, a kept Cache-Control could make a cache share one user's file. */
    private static final List<HeaderName> KEPT = List.of(
            CONTENT_TYPE,
            SET_COOKIE,
            HeaderName.of("Content-Disposition"),
            HeaderName.of("Cache-Control"),
            HeaderName.of("Expires"),
            HeaderName.of("Vary"));

    private static final LocalResponse REFUSED =
            LocalResponse.error(404, "not found").failure("redirect_refused").build();

    private record Directory(String prefix, StaticFiles files) {}

    private record Header(HeaderName name, String value) {}

    /** The longest prefix comes first. */
    private final List<Directory> directories;

    private final PolicyCounter refused;

    RedirectedFiles(InternalRedirectConfig config, FileThreads threads, PolicyContext context) {
        this.directories = config.mappings().stream()
                .sorted(Comparator.comparingInt(mapping -> -mapping.prefix().length()))
                .map(mapping -> directory(mapping, threads, context))
                .toList();
        this.refused = context.scope().counter(InternalRedirectConfig.KEY, "refused");
    }

    private static Directory directory(
            InternalRedirectConfig.Mapping mapping, FileThreads threads, PolicyContext context) {
        StaticConfig files =
                new StaticConfig(List.of(mapping.root()), List.of(), null, null, false, mapping.followLinks());
        return new Directory(
                mapping.prefix(), new StaticFiles(InternalRedirectConfig.KEY, files, false, null, threads, context));
    }

    @Override
    public Target target(ResponseHead backend) {
        List<String> paths = new ArrayList<>();
        List<Header> kept = new ArrayList<>();
        for (int field = 0; field < backend.fieldCount(); field++) {
            if (backend.dropped(field)) {
                continue;
            }
            if (HEADER.matches(backend, field)) {
                paths.add(backend.value(field));
            }
            for (HeaderName name : KEPT) {
                if (name.matches(backend, field)) {
                    kept.add(new Header(name, backend.value(field)));
                }
            }
        }
        return new FileTarget(paths.size() == 1 ? paths.get(0) : "", kept);
    }

    private final class FileTarget implements Target {

        /** Empty if the backend has named several. */
        private final String path;

        private final List<Header> kept;

        FileTarget(String path, List<Header> kept) {
            this.path = path;
            this.kept = kept;
        }

        @Override
        public Decision apply(Request request) {
            for (Directory directory : directories) {
                if (path.startsWith(directory.prefix())) {
                    return directory
                            .files()
                            .serve(request, path.substring(directory.prefix().length() - 1));
                }
            }
            request.record(refused);
            return REFUSED;
        }

        /** An error gets only the cookies: it must not be saved under the file's name, or cached for as long. */
        @Override
        public void addHeaders(ResponseHead local) {
            for (Header header : kept) {
                if (header.name().equals(CONTENT_TYPE)) {
                    replaceType(local, header.value());
                } else if (local.status() < 400 || header.name().equals(SET_COOKIE)) {
                    local.add(header.name(), header.value());
                }
            }
        }

        private static void replaceType(ResponseHead local, String type) {
            if (local.status() < 300 && !type.isEmpty()) {
                local.drop(local.find(CONTENT_TYPE));
                local.add(CONTENT_TYPE, type);
            }
        }
    }
}
