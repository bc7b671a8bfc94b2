package io.millrace.proxy.lab.state;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import java.util.UUID;

/** A plug-in that responds with the identity of its instance. */
public final class InstanceFilter implements FilterFactory {
    @Override
    public String name() {
        return "instance";
    }

    @Override
    public HttpFilter create(PluginContext context) {
        return new Instance(context.string("owner") + " " + UUID.randomUUID());
    }

    private record Instance(String identity) implements HttpFilter {
        @Override
        public FilterResult onRequest(FilterRequest request) {
            return FilterResult.respond(200, identity);
        }
    }
}
