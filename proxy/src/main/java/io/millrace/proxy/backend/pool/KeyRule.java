package io.millrace.proxy.backend.pool;

import io.millrace.proxy.config.HashConfig;
import io.millrace.proxy.config.HashConfig.On;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/** What the key of a pool that hashes is made of, in the form in which requests are searched for it. Threading: immutable. */
public final class KeyRule {

    private final On on;
    private final byte[] name;

    private KeyRule(On on, byte[] name) {
        this.on = on;
        this.name = name;
    }

    /** The rule of a checked configuration. */
    public static KeyRule of(HashConfig hash) {
        if (hash.name() == null) {
            return new KeyRule(hash.on(), null);
        }
        String name = hash.on() == On.HEADER ? hash.name().toLowerCase(Locale.ROOT) : hash.name();
        return new KeyRule(hash.on(), name.getBytes(StandardCharsets.US_ASCII));
    }

    public On on() {
        return on;
    }

    /** The name of the header, in lower case, of the cookie or of the query parameter. Ownership: shared, not to be changed. */
    public byte[] name() {
        return name;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof KeyRule rule && on == rule.on && Arrays.equals(name, rule.name);
    }

    @Override
    public int hashCode() {
        return 31 * on.hashCode() + Arrays.hashCode(name);
    }
}
