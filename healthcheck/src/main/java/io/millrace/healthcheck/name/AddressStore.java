package io.millrace.healthcheck.name;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The addresses of host names, kept for a restart. Threading: any thread; no method may wait for a disk. */
@NullMarked
public interface AddressStore {

    /** The addresses that a name had before the restart; empty if there are none, or if it was resolved since. */
    List<InetAddress> stored(String name);

    /** The {@link KnownName#fallback} that belongs to {@link #stored}; null for none. */
    @Nullable
    InetAddress storedFallback(String name);

    /** Offers what is known now, at any rate. The store may leave a change for a later call. */
    void update(Map<String, KnownName> known);

    /** Saves a change that was left for later. */
    void flush();
}
