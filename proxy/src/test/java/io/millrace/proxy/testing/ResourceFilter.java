package io.millrace.proxy.testing;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/** A plug-in that responds with the resource of the request's path, or with whether it can load a class. */
public final class ResourceFilter implements FilterFactory {
    @Override
    public String name() {
        return "resource";
    }

    @Override
    public HttpFilter create(PluginContext context) {
        Runnable count = context.counter("lookups");
        return request -> {
            count.run();
            ClassLoader loader = Thread.currentThread().getContextClassLoader();
            try (InputStream in = loader.getResourceAsStream(request.path().substring(1))) {
                return FilterResult.respond(
                        200,
                        in == null
                                ? loader.loadClass(request.path().substring(1)).getName()
                                : new String(in.readAllBytes(), StandardCharsets.UTF_8));
            } catch (ClassNotFoundException hidden) {
                return FilterResult.respond(404);
            }
        };
    }
}
