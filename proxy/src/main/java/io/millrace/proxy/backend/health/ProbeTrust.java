package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.probe.CaFile;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The authorities that the probes of a pool trust.
 *
 * <p>Why looked after: where an authority gives way to another, probes that still trust the former alone would take every endpoint out.
 *
 * @param forget told the file when it has changed and can be used; the next probe reads it
 */
record ProbeTrust(Owner owner, FileRef ca, Consumer<Path> forget) implements FromFiles {

    @Override
    public Map<Path, FileStamp> stamps() {
        return Map.of(ca.path(), FileStamp.of(ca.path()));
    }

    @Override
    public void reread(long nowNanos, Loading loading) {
        loading.note(ca.path(), FileStamp.of(ca.path()));
        String refusal = CaFile.refusalOrNull(ca.path());
        if (refusal == null) {
            forget.accept(ca.path());
        } else {
            loading.refuse(ca, refusal);
        }
    }

    @Override
    public List<Lifetime> lifetimes() {
        return List.of();
    }
}
