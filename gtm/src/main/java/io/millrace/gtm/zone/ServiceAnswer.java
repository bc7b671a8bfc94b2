package io.millrace.gtm.zone;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link ServiceResolver} answers: addresses of the queried family, or a CNAME. It keeps references to the
 * resolver's arrays and never changes them. One thread owns and reuses an instance.
 */
@NullMarked
public final class ServiceAnswer {

    /** The most addresses in one answer. */
    public static final int MAX_ADDRESSES = 256;

    private final byte[][] addresses = new byte[MAX_ADDRESSES][];
    private int addressCount;
    private byte @Nullable [] cname;
    private int ttlSeconds;
    private int scopeBits;
    private @Nullable String addressPool;
    private boolean failed;

    public void clear() {
        addressCount = 0;
        cname = null;
        ttlSeconds = 0;
        scopeBits = 0;
        addressPool = null;
        failed = false;
    }

    /** Responds with SERVFAIL, so that the resolver asks another name server. */
    public void fail() {
        failed = true;
    }

    public boolean failed() {
        return failed;
    }

    /** Appends 4 bytes for an A query or 16 for AAAA. Addresses beyond {@link #MAX_ADDRESSES} are ignored. */
    public void addAddress(byte[] address) {
        if (addressCount < MAX_ADDRESSES) {
            addresses[addressCount++] = address;
        }
    }

    /** Answers with a CNAME, whatever the query type. The target comes from {@link DnsNames#toWire}. */
    public void setCname(byte[] target) {
        cname = target;
    }

    public void setTtlSeconds(int ttlSeconds) {
        this.ttlSeconds = ttlSeconds;
    }

    /** Sets the length of the prefix around the source whose addresses all get the same policy: the ECS scope. */
    public void setScopeBits(int scopeBits) {
        this.scopeBits = scopeBits;
    }

    public void setAddressPool(String name) {
        addressPool = name;
    }

    /** The address pool of the first address, which is the one that most clients use; null for an empty answer. */
    public @Nullable String addressPool() {
        return addressPool;
    }

    public int addressCount() {
        return addressCount;
    }

    public byte[] address(int index) {
        return addresses[index];
    }

    public byte @Nullable [] cname() {
        return cname;
    }

    public int ttlSeconds() {
        return ttlSeconds;
    }

    public int scopeBits() {
        return scopeBits;
    }
}
