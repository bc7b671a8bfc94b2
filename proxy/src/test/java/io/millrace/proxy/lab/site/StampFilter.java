package io.millrace.proxy.lab.site;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResponse;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import java.util.concurrent.locks.LockSupport;

/** The site's plug-in: a blocking filter that stamps each request and its response with the request's nonce. */
public final class StampFilter implements FilterFactory {
    /** Millrace knows this header, so it leaves a request anonymous. */
    static final String NONCE = "x-correlation-id";

    /** Backends echo it. */
    static final String REQUEST_STAMP = "x-request-stamp";

    static final String RESPONSE_STAMP = "x-response-stamp";
    private static final long BLOCK_NANOS = 2_000_000;

    @Override
    public String name() {
        return "stamp";
    }

    @Override
    public HttpFilter create(PluginContext context) {
        return new Instance();
    }

    private static final class Instance implements HttpFilter {
        private volatile boolean closed;

        @Override
        public FilterResult onRequest(FilterRequest request) {
            request.headers().add(REQUEST_STAMP, stamp(request));
            return FilterResult.proceed();
        }

        @Override
        public void onResponse(FilterRequest request, FilterResponse response) {
            // Shows a stamp that the cache has stored, and a second call.
            String earlier = response.headers().get(RESPONSE_STAMP).orElse("");
            response.headers().set(RESPONSE_STAMP, earlier + stamp(request));
        }

        private String stamp(FilterRequest request) {
            LockSupport.parkNanos(BLOCK_NANOS);
            return closed ? "closed" : request.headers().get(NONCE).orElse("no nonce");
        }

        /** The cache must still tell the public routes from those with JWT by itself. */
        @Override
        public boolean authenticates() {
            return false;
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
