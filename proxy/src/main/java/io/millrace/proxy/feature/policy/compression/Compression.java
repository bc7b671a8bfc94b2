package io.millrace.proxy.feature.policy.compression;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import io.millrace.proxy.traffic.policy.AcceptedEncodings;
import io.millrace.proxy.traffic.policy.ContentCoding;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.wire.EntityTags;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Decides which responses are compressed and with which coding, and edits their headers. */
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

    /** Clients expect events uncompressed, and gRPC has its own compression. */
    private static final List<String> EXCLUDED_TYPES = List.of("text/event-stream", "application/grpc*");

    private static final byte[] VARY_VALUE = ACCEPT_ENCODING.toString().getBytes(US_ASCII);

    private final CompressionConfig config;
    private final List<ContentCoding> offered;
    private final Map<ContentCoding, PolicyCounter> counters = new EnumMap<>(ContentCoding.class);

    /** What remains when the worker has no room for an encoder of the other codings. */
    private final List<ContentCoding> fallback;

    Compression(CompressionConfig config, List<ContentCoding> offered, PolicyScope scope) {
        this.config = config;
        this.offered = offered;
        this.fallback = offered.contains(ContentCoding.GZIP) ? List.of(ContentCoding.GZIP) : List.of();
        offered.forEach(coding -> counters.put(coding, scope.counter("compression", coding.token())));
    }

    @Override
    public void apply(Request request, Response response) {
        if (!request.hasHead() || response.status() < 200 || response.status() == 204 || !compressible(response)) {
            return;
        }
        addVary(response);
        if (!isWhole(request, response) || forbidsTransform(request.head())) {
            return;
        }
        if (response.status() == 304) {
            // It has the tag that a 200 would have (RFC 9110 section 15.4.5).
            if (AcceptedEncodings.best(request.head(), offered) != null) {
                repeatWeakEtag(request, response);
            }
        } else if (response.hasBody()) {
            negotiate(request, response);
        }
    }

    private void negotiate(Request request, Response response) {
        WorkerEncoders encoders = WorkerEncoders.of(request.worker());
        ContentCoding coding = AcceptedEncodings.best(request.head(), offered);
        if (coding != null && !encoders.hasRoomFor(coding)) {
            coding = AcceptedEncodings.best(request.head(), fallback);
        }
        if (coding != null && tryEditEtag(request, response)) {
            editHeaders(response, coding);
            response.transform(encoders.open(coding, config.level(), response.contentLength()));
            request.record(requireNonNull(counters.get(coding)));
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
        int type = response.find(CONTENT_TYPE);
        if (type < 0) {
            return response.status() == 304;
        }
        return HeaderTokens.matchesType(response.head(), type, config.types())
                && !HeaderTokens.matchesType(response.head(), type, EXCLUDED_TYPES);
    }

    private static boolean isWhole(Request request, Response response) {
        return response.status() != 206 && response.find(CONTENT_RANGE) < 0 && request.find(RANGE) < 0;
    }

    private static boolean forbidsTransform(Head head) {
        return HeaderTokens.contains(head, CACHE_CONTROL, "no-transform");
    }

    private static void addVary(Response response) {
        Head head = response.head();
        if (head.find(VARY) < 0) {
            head.add(VARY, VARY_VALUE, 0, VARY_VALUE.length);
        } else if (!HeaderTokens.contains(head, VARY, "*") && !HeaderTokens.contains(head, VARY, "accept-encoding")) {
            String vary = head.list(VARY);
            response.setHeader(VARY, (vary.isEmpty() ? "" : vary + ", ") + ACCEPT_ENCODING);
        }
    }

    /** A cache that holds the compressed variant finds it by the tag that it sent. Earlier releases only added W/. */
    private static void repeatWeakEtag(Request request, Response response) {
        String etag = response.header(ETAG);
        RequestHead head = request.head();
        for (int field = 0; etag != null && field < head.fieldCount(); field++) {
            if (IF_NONE_MATCH.matches(head, field)) {
                Stream.of(EntityTags.compressed(etag), "W/" + etag)
                        .filter(head.value(field)::contains)
                        .findFirst()
                        .ifPresent(sent -> response.setHeader(ETAG, sent));
            }
        }
    }

    /** Returns false if the client's later conditions could not be mapped back. */
    private static boolean tryEditEtag(Request request, Response response) {
        String etag = response.header(ETAG);
        if (etag == null || EntityTags.isWeak(etag)) {
            return true;
        }
        if (EntityTags.isSigned(request.head())) {
            return false;
        }
        response.setHeader(ETAG, EntityTags.compressed(etag));
        return true;
    }

    private static void editHeaders(Response response, ContentCoding coding) {
        INVALIDATED.forEach(response::removeHeader);
        response.addHeader(CONTENT_ENCODING, coding.token());
    }
}
