package io.millrace.proxy.testing;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Packs classes of the tests into plug-in jars. The classes may use only the JDK and the plug-in API. */
public final class PluginJars {
    private PluginJars() {}

    /** Writes a jar with the factory, its nested classes and these text resources. */
    public static Path write(Path jar, Class<?> factory, Map<String, String> resources) throws IOException {
        Map<String, String> texts = new HashMap<>(resources);
        for (Class<?> service : factory.getInterfaces()) {
            texts.putIfAbsent("META-INF/services/" + service.getName(), factory.getName());
        }
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            for (Class<?> type : factory.getNestMembers()) {
                String name = type.getName().replace('.', '/') + ".class";
                out.putNextEntry(new ZipEntry(name));
                try (InputStream in = type.getResourceAsStream("/" + name)) {
                    in.transferTo(out);
                }
            }
            for (Map.Entry<String, String> text : texts.entrySet()) {
                out.putNextEntry(new ZipEntry(text.getKey()));
                out.write(text.getValue().getBytes(StandardCharsets.UTF_8));
            }
        }
        return jar;
    }
}
