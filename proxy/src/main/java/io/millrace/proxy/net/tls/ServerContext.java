package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.NativeKeyPair;
import io.millrace.proxy.net.tls.keys.Staple;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.internal.tcnative.SSL;
import java.lang.ref.Reference;
import java.time.Duration;
import java.time.Instant;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One certificate of a listener with all that its handshakes need.
 *
 * <p>Threading: any. Ownership: its native key is released when this is unreachable, so a worker may use
 * it while it is replaced. Engines outlive it.
 */
final class ServerContext {

    private static final Logger LOG = LoggerFactory.getLogger(ServerContext.class);

    /** An OCSP response that stays good for this long is not verified again before. */
    private static final Duration STAPLE_LOOKAHEAD = Duration.ofHours(6);

    private final Identity identity;
    private final ListenerContext listener;
    private final ListenerContext.Engines engines;

    /** Null until the first handshake, so that a certificate without clients takes no native memory. */
    private volatile NativeKeyPair nativePair;

    private volatile boolean failureLogged;

    /** What goes into handshakes now; null while the authority's answer is not good, and where none is named. */
    private volatile byte[] stapled;

    /** When the response was found good for {@link #STAPLE_LOOKAHEAD}. */
    private volatile Instant stapleVerified = Instant.MIN;

    ServerContext(Identity identity, ListenerContext listener) throws SSLException {
        this.identity = identity;
        this.listener = listener;
        this.engines = listener.enginesFor(identity);
    }

    /** Whether a new context made of these would be the same as this one. */
    boolean isMadeOf(Identity other, ListenerContext otherListener) {
        return listener == otherListener && identity.isSameAs(other);
    }

    Identity identity() {
        return identity;
    }

    boolean isValidAt(Instant now) {
        return identity.validity().includes(now);
    }

    /** Whether the certificate has this name, or a wildcard for it. */
    boolean isFor(String name) {
        return identity.names().contains(name) || identity.names().contains(ManagedContexts.wildcardOf(name));
    }

    /** Ownership: the engine is the caller's, who releases it where it is reference-counted. */
    SSLEngine newEngine(ByteBufAllocator allocator) {
        return newEngine(allocator, engines, listener);
    }

    /** The same with the settings of another context; null if those cannot be used. */
    SSLEngine newEngineOrNull(ByteBufAllocator allocator, ListenerContext other) {
        try {
            return newEngine(allocator, other.borrowEngines(this), other);
        } catch (SSLException e) {
            logFailure(e);
            return null;
        }
    }

    private SSLEngine newEngine(ByteBufAllocator allocator, ListenerContext.Engines source, ListenerContext settings) {
        SSLEngine engine = source.context.newEngine(allocator);
        if (engine instanceof ReferenceCountedOpenSslEngine boring) {
            if (source.lackCertificate) {
                setCertificate(boring);
            }
            byte[] answer = stapled;
            if (answer != null) {
                boring.setOcspResponse(answer);
            }
            if (!settings.hasTickets()) {
                SSL.setOptions(boring.sslPointer(), SSL.SSL_OP_NO_TICKET);
            }
        }
        Reference.reachabilityFence(this);
        Reference.reachabilityFence(source);
        return engine;
    }

    /** If BoringSSL refuses the certificate, the engine has none, and its handshake fails. */
    private void setCertificate(ReferenceCountedOpenSslEngine engine) {
        try {
            NativeKeyPair pair = nativePair;
            if (pair == null) {
                // Workers that race here each parse a copy, and none waits.
                pair = NativeKeyPair.of(identity);
                NativeContexts.releaseAfter(this, pair::release);
                nativePair = pair;
            }
            pair.setOn(engine);
        } catch (SSLException e) {
            logFailure(e);
        }
    }

    private void logFailure(SSLException e) {
        if (!failureLogged) {
            failureLogged = true;
            LOG.warn(
                    "cannot use the certificate for {}: {}",
                    Refused.printable(identity.names().toString()),
                    e.getMessage());
        }
    }

    /**
     * Judges the authority's answer, which is stapled from now on if it is good.
     *
     * @return why it is not; null where it is, and where none is named
     */
    String judgeStaple(Instant now) {
        Staple staple = identity.stapleOrNull();
        String refusal = staple == null || staysGood(staple, now) ? null : staple.refusalOrNull(now);
        stapled = staple == null || refusal != null ? null : staple.response();
        return refusal;
    }

    private boolean staysGood(Staple staple, Instant now) {
        Instant verified = stapleVerified;
        if (now.isBefore(verified) || now.isAfter(verified.plus(STAPLE_LOOKAHEAD))) {
            if (!staple.isGoodBetween(now, now.plus(STAPLE_LOOKAHEAD))) {
                return false;
            }
            stapleVerified = now;
        }
        return true;
    }

    boolean staples() {
        return stapled != null;
    }
}
