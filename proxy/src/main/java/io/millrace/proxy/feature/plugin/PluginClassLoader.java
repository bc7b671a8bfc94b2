package io.millrace.proxy.feature.plugin;

import io.millrace.plugin.HttpFilter;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.sql.Driver;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.Iterator;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The class loader of one jar. It also registers and releases the jar's JDBC drivers, because {@link DriverManager}
 * searches only once in a process, and then holds each driver with its class loader.
 */
@NullMarked
final class PluginClassLoader extends URLClassLoader {
    private static final Logger LOG = LoggerFactory.getLogger(PluginClassLoader.class);
    private static final int MAX_DRIVERS = 64;
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(3);

    static {
        registerAsParallelCapable();
    }

    private final ClassLoader host = Thread.currentThread().getContextClassLoader();

    PluginClassLoader(String name, URL root) {
        super(name, new URL[] {root}, new ApiOnly());
    }

    /** Runs the drivers' code. A broken one is skipped, since the plug-in may not need it. */
    void registerDrivers() throws Exception {
        if (findResource("META-INF/services/java.sql.Driver") == null) {
            return;
        }
        // The one search must find the drivers of a program that embeds Millrace.
        PluginThreads.callWith(host, DriverManager::getDrivers);
        Iterator<Driver> drivers = ServiceLoader.load(Driver.class, this).iterator();
        for (int i = 0; i < MAX_DRIVERS; i++) {
            try {
                if (!drivers.hasNext()) {
                    return;
                }
                drivers.next();
            } catch (ServiceConfigurationError | LinkageError broken) {
                LOG.warn("cannot load a JDBC driver of {}: {}", getName(), broken.toString());
            }
        }
    }

    /** Call it once, while the jar is still open. It runs the drivers' code, which may hang, on one of these threads. */
    void releaseDrivers(PluginThreads threads) {
        if (findLoadedClass("java.sql.Driver") == null) {
            return;
        }
        boolean interrupted = Thread.interrupted();
        try {
            threads.newQueue(1).call(RELEASE_TIMEOUT, () -> PluginThreads.callWith(host, this::runRelease));
        } catch (PluginFailure failed) {
            LOG.warn("cannot release the JDBC drivers of {}: {}", getName(), failed.getMessage());
        } catch (InterruptedException stopping) {
            interrupted = true;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private Object runRelease() throws IOException, ReflectiveOperationException {
        try (InputStream in = DriverRelease.class.getResourceAsStream("DriverRelease.class")) {
            byte[] code = in.readAllBytes();
            return defineClass(null, code, 0, code.length).getMethod("run").invoke(null);
        }
    }

    private static final class ApiOnly extends ClassLoader {
        ApiOnly() {
            super(ClassLoader.getPlatformClassLoader());
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            if (!name.startsWith(HttpFilter.class.getPackageName() + ".")) {
                throw new ClassNotFoundException(name);
            }
            return HttpFilter.class.getClassLoader().loadClass(name);
        }
    }
}
