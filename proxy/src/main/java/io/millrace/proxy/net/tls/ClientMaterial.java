package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.Trust;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLException;

/**
 * What the files of a pool said when they were read: whom it trusts, and what it shows of itself.
 *
 * <p>Threading: immutable. Ownership: as {@link ServerMaterial}.
 *
 * @param contexts by what they offer by ALPN, for each of {@link ClientTls.Plan#offers}
 * @param jdkContexts those of {@link #jdkContext}, each made when an endpoint first needs it
 * @param identityOrNull null where no certificate is shown
 * @param trustOrNull null where anybody is believed
 */
record ClientMaterial(
        Map<List<String>, SslContext> contexts,
        Map<List<String>, SslContext> jdkContexts,
        Identity identityOrNull,
        Trust trustOrNull,
        Map<Path, FileStamp> stamps) {

    /** Sessions to come back by, of all endpoints together; one takes some 2 KiB outside the heap. */
    private static final int MAX_SESSIONS = 1000;

    /**
     * What the files say now; null when they cannot be used, and then {@code loading} has problems.
     *
     * @param beforeOrNull what they said before, of which stays what cannot be used now; null for nothing
     */
    static ClientMaterial loadOrNull(ClientTls.Plan plan, ClientMaterial beforeOrNull, Loading loading) {
        return loadOrNull(plan, beforeOrNull, false, loading);
    }

    /** Reads the files of its own plan again. If nothing has changed, it stays, with its contexts and their sessions. */
    ClientMaterial rereadOrNull(ClientTls.Plan plan, Loading loading) {
        return loadOrNull(plan, this, true, loading);
    }

    private static ClientMaterial loadOrNull(
            ClientTls.Plan plan, ClientMaterial beforeOrNull, boolean samePlan, Loading loading) {
        PoolTlsConfig config = plan.config();
        Identity shown = beforeOrNull == null ? null : beforeOrNull.identityOrNull;
        Identity identity = config.certificate() == null
                ? null
                : Identity.loadOrNull(config.certificate(), shown, plan.provider(), loading);
        Trust trust = trustOrNull(config, beforeOrNull, loading);
        if (config.certificate() != null && identity == null || config.verify() && trust == null) {
            return null;
        }
        if (samePlan && beforeOrNull.isMadeOf(identity, trust) && loading.hasStamps(beforeOrNull.stamps)) {
            return beforeOrNull;
        }
        ClientMaterial made = madeOrNull(plan, identity, trust, loading);
        return made == null && shown != null ? madeOrNull(plan, shown, trust, loading) : made;
    }

    private boolean isMadeOf(Identity identity, Trust trust) {
        return (identity == null || identity.isSameAs(identityOrNull))
                && (trust == null || trust.isSameAs(trustOrNull));
    }

    private static Trust trustOrNull(PoolTlsConfig config, ClientMaterial beforeOrNull, Loading loading) {
        if (config.trust() != null) {
            return Trust.ofBackends(config.trust());
        }
        if (config.ca() != null) {
            Trust before = beforeOrNull == null ? null : beforeOrNull.trustOrNull;
            return Trust.loadOrNull(config.ca(), null, before, loading);
        }
        return config.verify() ? Trust.ofSystem() : null;
    }

    private static ClientMaterial madeOrNull(
            ClientTls.Plan plan, Identity identityOrNull, Trust trustOrNull, Loading loading) {
        Map<List<String>, SslContext> contexts = new HashMap<>();
        try {
            for (List<String> offer : plan.offers()) {
                contexts.put(offer, context(plan.config(), plan.provider(), identityOrNull, trustOrNull, offer));
            }
        } catch (SSLException | IllegalArgumentException e) {
            contexts.values().forEach(ReferenceCountUtil::release);
            if (identityOrNull != null) {
                loading.refuse(identityOrNull.files(), e);
                return null;
            }
            throw new IllegalStateException("a context without a certificate cannot be made", e);
        }
        ClientMaterial material =
                new ClientMaterial(contexts, new ConcurrentHashMap<>(), identityOrNull, trustOrNull, loading.stamps());
        NativeContexts.register(material, List.copyOf(contexts.values()));
        return material;
    }

    /** As the one in {@link #contexts}, but with the JDK's TLS. */
    SslContext jdkContext(PoolTlsConfig config, List<String> offer) {
        return jdkContexts.computeIfAbsent(offer, unused -> {
            try {
                return context(config, Provider.JDK, identityOrNull, trustOrNull, offer);
            } catch (SSLException e) {
                throw new IllegalStateException("the JDK cannot use the pool's certificate", e);
            }
        });
    }

    private static SslContext context(
            PoolTlsConfig config, Provider provider, Identity identity, Trust trust, List<String> protocols)
            throws SSLException {
        SslContextBuilder builder = SslContextBuilder.forClient()
                .endpointIdentificationAlgorithm(config.verify() && config.verifyName() ? "HTTPS" : null);
        Profiles.settle(builder, config.profile(), protocols, provider);
        if (config.verify()) {
            builder.trustManager(trust.managerFor(provider));
        } else {
            builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
        }
        if (identity != null) {
            builder.keyManager(identity.key(), identity.chain());
        }
        SslContext context = builder.sessionCacheSize(MAX_SESSIONS).build();
        if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
            // With no keys named, this has TLS 1.2 take tickets as well.
            sessions.setTicketKeys();
        }
        return context;
    }
}
