package io.millrace.proxy.feature.plugin;

import io.millrace.plugin.EndpointSourceFactory;
import io.millrace.plugin.FilterFactory;
import io.millrace.proxy.config.value.FileStamp;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLDecoder;
import java.net.URLStreamHandler;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.zip.ZipFile;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A jar with its own class loader, which sees only the JDK and the plug-in API besides. Classes load late, so it reads a
 * private copy: an operator can overwrite the file before an upgrade.
 */
@NullMarked
final class PluginJar {
    private static final Logger LOG = LoggerFactory.getLogger(PluginJar.class);

    private final Path path;
    private final FileStamp stamp;
    private final JarFile content;
    final PluginClassLoader loader;
    private volatile List<PluginFactory> factories = List.of();

    PluginJar(Path path) throws IOException {
        if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
            throw new IOException(Files.exists(path) ? "not a file that this user can read" : "no such file");
        }
        this.path = path;
        this.stamp = FileStamp.of(path);
        this.content = openCopy(path);
        URL root = URL.of(URI.create("millrace-plugin:/"), new Entries());
        this.loader = new PluginClassLoader(String.valueOf(path.getFileName()), root);
    }

    private static JarFile openCopy(Path path) throws IOException {
        Path copy = null;
        try {
            copy = Files.createTempFile("millrace-plugin", ".jar");
            try (OutputStream out = Files.newOutputStream(copy)) {
                Files.copy(path, out);
            }
            return open(copy);
        } catch (IOException noCopy) {
            JarFile original = open(path);
            LOG.warn("cannot copy {}, so replace it only by renaming: {}", path, noCopy.toString());
            return original;
        } finally {
            if (copy != null) {
                Files.delete(copy);
            }
        }
    }

    private static JarFile open(Path file) throws IOException {
        return new JarFile(file.toFile(), false, ZipFile.OPEN_READ, Runtime.version());
    }

    /** Runs the plug-in's code. */
    List<PluginFactory> loadFactories() throws Exception {
        loader.registerDrivers();
        factories = PluginFactory.of(
                ServiceLoader.load(FilterFactory.class, loader),
                ServiceLoader.load(EndpointSourceFactory.class, loader),
                path.toString());
        return factories;
    }

    List<PluginFactory> factories() {
        return factories;
    }

    /** Null while the file is the one that was loaded. */
    @Nullable
    String changeWarning() {
        return stamp.equals(FileStamp.of(path))
                ? null
                : path + " has changed, and its old code still runs (expected: millrace upgrade, or a restart)";
    }

    void close(PluginThreads threads) {
        loader.releaseDrivers(threads);
        try {
            content.close();
        } catch (IOException e) {
            LOG.debug("cannot close {}", path, e);
        }
    }

    /** Presents the entries as the files of a directory. */
    private final class Entries extends URLStreamHandler {
        @Override
        protected URLConnection openConnection(URL url) throws IOException {
            String name = URLDecoder.decode(url.getPath().substring(1).replace("+", "%2B"), StandardCharsets.UTF_8);
            JarEntry entry = content.getJarEntry(name);
            if (entry == null) {
                throw new FileNotFoundException(name);
            }
            return new URLConnection(url) {
                @Override
                public void connect() {}

                @Override
                public InputStream getInputStream() throws IOException {
                    return content.getInputStream(entry);
                }
            };
        }
    }
}
