package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.Secrets;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.keys.Loading;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** The secrets of cookies that a configuration names. Threading: any. */
public final class CookieSecrets {

    private CookieSecrets() {}

    /**
     * The secrets, by the name of the pool, of those that have a file.
     *
     * <p>Errors: problems in {@code loading}; then what cannot be used is left out.
     */
    public static Map<String, Secrets> load(Config config, Loading loading) {
        return load(config, new HashMap<>(), loading);
    }

    /** Reads only the files that {@code byFile} lacks, and adds them to it. */
    static Map<String, Secrets> load(Config config, Map<Path, Secrets> byFile, Loading loading) {
        Map<String, Secrets> byPool = new HashMap<>();
        Function<FileRef, Secrets> read =
                file -> byFile.computeIfAbsent(file.path(), path -> Secrets.loadOrNull(file, loading));
        FileRef defaultFile = config.node().cookieSecretFile();
        Secrets byDefault = defaultFile == null ? null : read.apply(defaultFile);
        for (PoolConfig pool : config.pools()) {
            CookieConfig cookie =
                    pool.affinity() == null ? null : pool.affinity().cookie();
            FileRef file = cookie == null ? null : cookie.secretFile();
            Secrets secrets = file == null ? byDefault : read.apply(file);
            if (cookie != null && secrets != null) {
                byPool.put(pool.name(), secrets);
            }
        }
        return Map.copyOf(byPool);
    }
}
