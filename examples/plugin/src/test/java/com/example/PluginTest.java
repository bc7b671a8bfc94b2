package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.millrace.proxy.Millrace;
import java.net.URI;
import java.net.http.*;
import java.nio.file.*;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PluginTest {
    private static final String BACKEND = """
            listeners: [ { name: shop, bind: "127.0.0.1:0", protocol: http, respond: { body: hello } } ]
            """;
    private static final String PROXY = """
            listeners:
              - { name: web, bind: "127.0.0.1:0", protocol: http, pool: shop,
                  filters: [ { name: tenant, settings: { header: X-Tenant } } ] }
            pools:
              - { name: shop, discovery: { plugin: { name: inventory, settings: { service: shop, directory: '%s' } } } }
            """;

    @Test
    void onlyAKnownTenantReachesTheListedBackend(@TempDir Path inventory) throws Exception {
        try (var backend = Millrace.builder().yaml(BACKEND).start()) {
            int port = backend.address("shop").getPort();
            Files.writeString(inventory.resolve("shop.txt"), "127.0.0.1:" + port);
            var builder = Millrace.builder().filter(new TenantFilter()).source(new InventorySource());
            try (var proxy = builder.yaml(PROXY.formatted(inventory)).start()) {
                assertEquals("hello", get(proxy, "acme").body());
                assertEquals(403, get(proxy, "other").statusCode());
            }
        }
    }

    private static HttpResponse<String> get(Millrace proxy, String tenant) throws Exception {
        var uri = URI.create("http://127.0.0.1:" + proxy.address("web").getPort());
        var request = HttpRequest.newBuilder(uri).header("X-Tenant", tenant).build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }
}
