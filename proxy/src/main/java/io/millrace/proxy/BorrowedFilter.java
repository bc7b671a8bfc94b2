package io.millrace.proxy;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResponse;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import org.jspecify.annotations.NullMarked;

/** A filter that the embedding program owns. It gets every call but {@code close}. */
@NullMarked
record BorrowedFilter(String name, HttpFilter filter) implements FilterFactory {
    /** The node skips the response step of a filter whose class does not override {@code onResponse}. */
    @Override
    public HttpFilter create(PluginContext context) throws NoSuchMethodException {
        Class<?> declaring = filter.getClass()
                .getMethod("onResponse", FilterRequest.class, FilterResponse.class)
                .getDeclaringClass();
        return declaring == HttpFilter.class ? new Requests() : new RequestsAndResponses();
    }

    private class Requests implements HttpFilter {
        @Override
        public FilterResult onRequest(FilterRequest request) throws Exception {
            return filter.onRequest(request);
        }

        @Override
        public boolean nonBlocking() {
            return filter.nonBlocking();
        }

        @Override
        public boolean authenticates() {
            return filter.authenticates();
        }
    }

    private final class RequestsAndResponses extends Requests {
        @Override
        public void onResponse(FilterRequest request, FilterResponse response) throws Exception {
            filter.onResponse(request, response);
        }
    }
}
