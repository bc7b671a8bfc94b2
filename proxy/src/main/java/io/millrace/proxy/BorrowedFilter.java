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
record BorrowedFilter(String name, HttpFilter filter) implements FilterFactory, HttpFilter {
    @Override
    public HttpFilter create(PluginContext context) {
        return this;
    }

    @Override
    public FilterResult onRequest(FilterRequest request) throws Exception {
        return filter.onRequest(request);
    }

    @Override
    public void onResponse(FilterRequest request, FilterResponse response) throws Exception {
        filter.onResponse(request, response);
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
