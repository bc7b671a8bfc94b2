package io.millrace.proxy.feature.policy.compression;

import io.millrace.proxy.traffic.policy.ContentCoding;
import io.millrace.proxy.traffic.policy.AcceptedEncodings;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Decides which responses are compressed with gzip, and edits their headers. */
@NullMarked
final class Compression implements ResponseFilter {

    private static final HeaderName ACCEPT_ENCODING = HeaderName.of("Accept-Encoding");
    private static final HeaderName CACHE_CONTROL = HeaderName.of("Cache-Control");
    private static final HeaderName CONTENT_ENCODING = HeaderName.of("Content-Encoding");
    private static final HeaderName CONTENT_RANGE = HeaderName.of("Content-Range");
    private static final HeaderName CONTENT_TYPE = HeaderName.of("Content-Type");
    private static final HeaderName ETAG = HeaderName.of("ETag");
    private static final HeaderName IF_NONE_MATCH = HeaderName.of("If-None-Match");
    private static final HeaderName RANGE = HeaderName.of("Range");
    private static final HeaderName VARY = HeaderName.of("Vary");

    /** These describe the uncompressed bytes. */
    private static final List<HeaderName> INVALIDATED = Stream.of(
                    "Accept-Ranges", "Content-Digest", "Content-MD5", "Digest", "Repr-Digest")
            .map(HeaderName::of)
            .toList();

    private static final List<ContentCoding> OFFERED = List.of(ContentCoding.GZIP);

    private final CompressionConfig config;
    private final PolicyCounter compressed;

    Compression(CompressionConfig config, PolicyScope scope) {
        this.config = config;
        this.compressed = scope.counter("compression", "gzip");
    }

    @Override
    public void apply(Request request, Response response) {
        if (!request.hasHead() || response.status() < 200 || response.status() == 204 || !compressible(response)) {
            return;
        }
        addVary(response);
        if (response.status() == 304) {
            repeatWeakEtag(request, response);
        } else if (response.hasBody() && isWhole(request, response) && wantsGzip(request.head())) {
            compress(request.worker(), response);
            request.record(compressed);
        }
    }

    /** Whether some client could get this resource compressed. A 304 rarely has the headers to rule that out. */
    private boolean compressible(Response response) {
        long length = response.contentLength();
        boolean small = length >= 0 && length < Math.max(1, config.minBytes());
        if ((small && response.status() != 304 && response.status() != 206)
                || response.find(CONTENT_ENCODING) >= 0
                || forbidsTransform(response.head())) {
            return false;
        }
        String contentType = response.header(CONTENT_TYPE);
        return contentType == null ? response.status() == 304 : isListed(contentType);
    }

    private boolean isListed(String contentType) {
        int semicolon = contentType.indexOf(';');
        String type = (semicolon < 0 ? contentType : contentType.substring(0, semicolon))
                .strip()
                .toLowerCase(Locale.ROOT);
        if (type.equals("text/event-stream") || type.startsWith("application/grpc")) {
            return false;
        }
        return config.types().stream().anyMatch(pattern -> matches(pattern, type));
    }

    private static boolean matches(String pattern, String type) {
        int star = pattern.indexOf('*');
        if (star < 0) {
            return pattern.equals(type);
        }
        return star == 0 || (type.regionMatches(0, pattern, 0, star) && type.endsWith(pattern.substring(star + 1)));
    }

    private static boolean isWhole(Request request, Response response) {
        return response.status() != 206 && response.find(CONTENT_RANGE) < 0 && request.find(RANGE) < 0;
    }

    private static boolean wantsGzip(Head request) {
        return AcceptedEncodings.best(request, OFFERED) != null && !forbidsTransform(request);
    }

    private static boolean forbidsTransform(Head head) {
        return hasToken(head.list(CACHE_CONTROL), "no-transform");
    }

    private static boolean hasToken(String list, String token) {
        return !list.isEmpty()
                && Stream.of(list.split(",", -1)).anyMatch(each -> each.strip().equalsIgnoreCase(token));
    }

    private static void addVary(Response response) {
        String vary = response.head().list(VARY);
        if (!hasToken(vary, "*") && !hasToken(vary, ACCEPT_ENCODING.toString())) {
            response.setHeader(VARY, (vary.isEmpty() ? "" : vary + ", ") + ACCEPT_ENCODING);
        }
    }

    /** A cache that holds the compressed variant finds it by the weak tag. */
    private static void repeatWeakEtag(Request request, Response response) {
        String etag = response.header(ETAG);
        if (etag != null && request.head().list(IF_NONE_MATCH).contains("W/" + etag)) {
            response.setHeader(ETAG, "W/" + etag);
        }
    }

    private void compress(Worker worker, Response response) {
        String etag = response.header(ETAG);
        if (etag != null && !etag.startsWith("W/")) {
            response.setHeader(ETAG, "W/" + etag);
        }
        INVALIDATED.forEach(response::removeHeader);
        response.addHeader(CONTENT_ENCODING, "gzip");
        SharedDeflater deflater = worker.shared(SharedDeflater.class, unused -> new SharedDeflater());
        response.transform(new GzipStream(deflater, worker.allocator(), config.level()));
    }
}
