package io.millrace.proxy.control;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import org.jspecify.annotations.NullMarked;

/** Offers a filter that the embedding program owns, so the node never closes it. */
@NullMarked
public record BorrowedFilter(String name, HttpFilter filter) implements FilterFactory {
    @Override
    public HttpFilter create(PluginContext context) {
        return filter;
    }
}
