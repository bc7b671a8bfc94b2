package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.Secrets;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.control.store.VersionedJson;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The secret of sticky cookies without a {@code secret-file}. It is stored once a pool uses it. */
@NullMarked
final class GeneratedSecret {
    private static final String FILE = "cookie-secret.json";
    private static final int MAX_BYTES = 4096;
    private static final int SECRET_BYTES = 32;

    /** The component's name is part of the file format. Its value is hexadecimal. */
    record StoredSecret(String secret) {
        private static final VersionedJson<StoredSecret> FORMAT = new VersionedJson<>(1, StoredSecret.class);
    }

    private final @Nullable StoredFiles files;
    private final Secrets secret;
    private boolean saved;

    /** Takes the predecessor's secret, or else the stored one, or else a new one. */
    GeneratedSecret(@Nullable StateDirectory directory, @Nullable Secrets inherited) {
        files = directory == null ? null : directory.files("cookie secret", MAX_BYTES, StoredFiles.Option.SECRET);
        Secrets stored = files == null ? null : files.load(FILE, GeneratedSecret::parse);
        secret = inherited != null ? inherited : stored != null ? stored : Secrets.random();
        saved = stored != null && Arrays.equals(stored.first(), secret.first());
    }

    private static Secrets parse(byte[] content) throws IOException {
        byte[] bytes = HexFormat.of().parseHex(StoredSecret.FORMAT.read(content).secret());
        if (bytes.length != SECRET_BYTES) {
            throw new IOException("damaged: the secret has the wrong length");
        }
        return Secrets.of(bytes);
    }

    Secrets secret() {
        return secret;
    }

    /** Writes on this thread, so that no client gets a cookie that a crash would make invalid. */
    void storeIfUsed(Config config) {
        if (files != null
                && !saved
                && config.node().cookieSecretFile() == null
                && config.pools().stream().anyMatch(GeneratedSecret::isUsedBy)) {
            saved = true;
            files.save(
                    FILE,
                    () -> StoredSecret.FORMAT.write(
                            new StoredSecret(HexFormat.of().formatHex(secret.first()))));
            files.flush();
        }
    }

    private static boolean isUsedBy(PoolConfig pool) {
        CookieConfig cookie = pool.affinity() == null ? null : pool.affinity().cookie();
        return cookie != null && cookie.secretFile() == null;
    }
}
