package io.millrace.proxy.feature.policy.errorpages;

import io.millrace.proxy.feature.policy.errorpages.ErrorPagesConfig.Page;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Replaces the body of an error with a page from the configuration.  */
@NullMarked
final class ErrorPages implements ResponseFilter {

    private static final HeaderName CONTENT_TYPE = HeaderName.of("Content-Type");
    private static final HeaderName REQUEST_ID = HeaderName.of("X-Request-Id");

    /** Headers that tell the client what to do next, or who may read the error. Others describe the replaced body. */
    private static final List<HeaderName> KEPT = Stream.of(
                    "Access-Control-Allow-Credentials",
                    "Access-Control-Allow-Origin",
                    "Allow",
                    "Content-Range",
                    "Date",
                    "Location",
                    "Proxy-Authenticate",
                    "Retry-After",
                    "Set-Cookie",
                    "Vary",
                    "WWW-Authenticate")
            .map(HeaderName::of)
            .toList();

    private final Map<Integer, Page> byStatus;
    private final PolicyCounter served;

    ErrorPages(Map<Integer, Page> byStatus, PolicyScope scope) {
        this.byStatus = Map.copyOf(byStatus);
        this.served = scope.counter("error-pages", "served");
    }

    @Override
    public void apply(Request request, Response response) {
        Page page = response.status() < 400 ? null : byStatus.get(response.status());
        if (page == null || !replaces(page, response) || isGrpc(request)) {
            return;
        }
        LocalResponse.Builder replacement =
                LocalResponse.status(page.head().status()).body(page.body());
        page.head().headers().forEach(header -> replacement.header(header.getKey(), header.getValue()));
        ResponseHead head = response.head();
        for (int field = 0; field < head.fieldCount(); field++) {
            if (response.isLocal() && REQUEST_ID.matches(head, field)) {
                replacement.header(REQUEST_ID.toString(), head.value(field));
            }
            for (HeaderName name : KEPT) {
                if (!head.dropped(field) && name.matches(head, field) && !overrides(page, name)) {
                    replacement.header(name.toString(), head.value(field));
                }
            }
        }
        response.replace(replacement.build());
        request.record(served);
    }

    private static boolean overrides(Page page, HeaderName name) {
        return page.head().headers().stream().anyMatch(own -> own.getKey().equalsIgnoreCase(name.toString()));
    }

    /** A fixed response keeps a body of its own. */
    private static boolean replaces(Page page, Response response) {
        return response.isLocal() ? response.isError() || response.contentLength() == 0 : page.backend();
    }

    private static boolean isGrpc(Request request) {
        String type = request.header(CONTENT_TYPE);
        return type != null && type.regionMatches(true, 0, "application/grpc", 0, "application/grpc".length());
    }
}
