package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * What is made from files that may change: the TLS of a listener, of a pool, of the cluster, of probes.
 *
 * <p>Threading: one thread at a time, but for {@link #lifetimes}.
 */
public interface FromFiles {

    /** Whose it is. */
    Owner owner();

    /** How the files of what is in force looked before they were read. */
    Map<Path, FileStamp> stamps();

    /**
     * Reads the files again, and puts what they say in force. Errors: problems in {@code loading}, each of a file whose last good content
     * stays in force. It must {@link Loading#note} each file that it reads without {@code loading}.
     */
    void reread(long nowNanos, Loading loading);

    /** How long what is in force is good; always of the same files in the same order. Threading: any. */
    List<Lifetime> lifetimes();

    /** The {@link Loading#heldUntil} of its first load. */
    default Instant heldUntil() {
        return Instant.MAX;
    }

    /** Sets the time by which certificates are chosen. */
    default void advance(Instant now) {}

    /** Makes new keys for tickets when it is time. */
    default void rotateTickets(long nowNanos) {}

    /** How many authorities' answers are not stapled, since they are not good. */
    default int unstapled() {
        return 0;
    }

    /** Judges the authorities' answers anew, and tells what is wrong with those that were stapled until now. */
    default List<String> judgeStaples(Instant now) {
        return List.of();
    }

    /**
     * Whose certificates they are.
     *
     * @param kind what it is, which also is the label of its meters where it has any
     */
    record Owner(String kind, String name) {
        private static final String SECTION = "section";

        public static Owner listener(String name) {
            return new Owner("listener", name);
        }

        public static Owner pool(String name) {
            return new Owner("pool", name);
        }

        /** A section of the configuration, of which there is one. */
        public static Owner section(String name) {
            return new Owner(SECTION, name);
        }

        /** As it stands before lines in the log. */
        @Override
        public String toString() {
            return kind.equals(SECTION) ? name : kind + " " + name;
        }
    }

    /** The TLS of a listener, be it that of the administration. */
    record OfListener(Owner owner, ServerTls tls) implements FromFiles {
        @Override
        public Map<Path, FileStamp> stamps() {
            return tls.stamps();
        }

        @Override
        public void reread(long nowNanos, Loading loading) {
            tls.reread(nowNanos, loading);
        }

        @Override
        public List<Lifetime> lifetimes() {
            return tls.lifetimes();
        }

        @Override
        public Instant heldUntil() {
            return tls.heldUntil();
        }

        @Override
        public void advance(Instant now) {
            tls.advance(now);
        }

        @Override
        public void rotateTickets(long nowNanos) {
            tls.rotateTickets(nowNanos);
        }

        @Override
        public int unstapled() {
            return tls.unstapled();
        }

        @Override
        public List<String> judgeStaples(Instant now) {
            return tls.judgeStaples(now);
        }
    }

    /** The TLS of a pool. */
    record OfPool(Owner owner, ClientTls tls) implements FromFiles {
        @Override
        public Instant heldUntil() {
            return tls.heldUntil();
        }

        @Override
        public Map<Path, FileStamp> stamps() {
            return tls.stamps();
        }

        @Override
        public void reread(long nowNanos, Loading loading) {
            tls.reread(loading);
        }

        @Override
        public List<Lifetime> lifetimes() {
            return tls.lifetimes();
        }
    }

    /** The TLS of the cluster. */
    record OfCluster(Owner owner, ClusterTls tls) implements FromFiles {
        @Override
        public Map<Path, FileStamp> stamps() {
            return tls.stamps();
        }

        @Override
        public void reread(long nowNanos, Loading loading) {
            tls.reread(loading);
        }

        @Override
        public List<Lifetime> lifetimes() {
            return tls.lifetimes();
        }
    }
}
