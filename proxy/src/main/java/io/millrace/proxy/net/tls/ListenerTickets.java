package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.keys.Trust;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The session ticket keys of one listener, tied to the rules under which it admits clients. Keys pass to a later
 * configuration, a successor process or another node only if those rules are the same there, because a client that
 * resumes a session is not verified again.
 *
 * <p>Threading: any.
 */
@NullMarked
final class ListenerTickets {
    private final TicketKeys keys;
    private final String clientRules;

    private ListenerTickets(TicketKeys keys, String clientRules) {
        this.keys = keys;
        this.clientRules = clientRules;
    }

    /** Null for a listener without tickets. {@code trust} is null if it asks for no client certificates. */
    static @Nullable ListenerTickets of(
            TlsConfig config, @Nullable Trust trust, @Nullable ListenerTickets before, long nowNanos) {
        if (config.tickets() == null) {
            return null;
        }
        String rules = clientRules(config, trust);
        long rotationNanos = config.tickets().rotation().toNanos();
        return new ListenerTickets(
                before != null && before.clientRules.equals(rules)
                        ? before.keys.withRotation(rotationNanos)
                        : new TicketKeys(new SecureRandom(), rotationNanos, nowNanos),
                rules);
    }

    private static String clientRules(TlsConfig config, @Nullable Trust trust) {
        try {
            return trust == null ? "" : config.clientAuth().required() + " " + trust.fingerprint();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    TicketKeys keys() {
        return keys;
    }

    void write(DataOutput out) throws IOException {
        out.writeUTF(clientRules);
        keys.write(out);
    }

    /** Returns whether the keys have changed. */
    boolean inherit(DataInputStream in) throws IOException {
        boolean sameRules = in.readUTF().equals(clientRules);
        if (sameRules) {
            keys.inherit(in);
        }
        return sameRules;
    }

    void share(DataOutput out) throws IOException {
        out.writeUTF(clientRules);
        keys.share(out);
    }

    /** Returns whether the keys have changed. */
    boolean merge(DataInputStream in) throws IOException {
        return in.readUTF().equals(clientRules)
                && keys.merge(in, NanoClock.now(), WallClock.source().millis());
    }
}
