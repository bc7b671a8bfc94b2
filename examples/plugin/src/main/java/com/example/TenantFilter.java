package com.example;

import io.millrace.plugin.*;
import org.jspecify.annotations.NullMarked;

/** Refuses unknown tenants, and names the known one to the backend. */
@NullMarked
public final class TenantFilter implements FilterFactory {
    @Override
    public String name() {
        return "tenant";
    }

    @Override
    public HttpFilter create(PluginContext context) {
        String header = context.string("header");
        return request -> {
            String tenant = request.headers().get(header).orElse("");
            if (!tenant.equals("acme")) {
                return FilterResult.respond(403, "unknown tenant\n");
            }
            request.headers().set("X-Tenant-Id", tenant);
            return FilterResult.proceed();
        };
    }
}
