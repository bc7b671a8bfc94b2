package io.millrace.bench.compare;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;

/** The plug-in of the filter workloads. It reads one header and sets another. */
@NullMarked
public final class TenantPlugin implements FilterFactory {
    private record Filter(boolean nonBlocking) implements HttpFilter {
        @Override
        public FilterResult onRequest(FilterRequest request) {
            request.headers()
                    .set("X-Tenant-Id", request.headers().get("X-Tenant").orElseThrow());
            return FilterResult.proceed();
        }
    }

    @Override
    public String name() {
        return "tenant";
    }

    @Override
    public HttpFilter create(PluginContext context) {
        return new Filter(context.flag("non-blocking", false));
    }

    static String writeJar(Path jar) {
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new ZipEntry("META-INF/services/" + FilterFactory.class.getName()));
            out.write(TenantPlugin.class.getName().getBytes(StandardCharsets.UTF_8));
            for (Class<?> type : List.of(TenantPlugin.class, Filter.class)) {
                String name = type.getName().replace('.', '/') + ".class";
                out.putNextEntry(new ZipEntry(name));
                try (InputStream in = type.getResourceAsStream("/" + name)) {
                    in.transferTo(out);
                }
            }
            return jar.toAbsolutePath().toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
