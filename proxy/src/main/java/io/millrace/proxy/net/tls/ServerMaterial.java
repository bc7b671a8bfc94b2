package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Trust;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * What the files of a listener said when they were read: its certificates, ready for handshakes, and whom it trusts.
 *
 * <p>Threading: immutable. Its contexts are shared with the next material where nothing has changed for them.
 */
final class ServerMaterial {

    private final List<ServerContext> contexts;
    private final NameChoice<ServerContext> choice;
    private final List<Lifetime> lifetimes;
    private final Trust trust;
    private final Map<Path, FileStamp> stamps;

    private ServerMaterial(
            List<ServerContext> contexts, Trust trust, List<Lifetime> lifetimes, Map<Path, FileStamp> stamps) {
        this.contexts = List.copyOf(contexts);
        this.choice = new NameChoice<>(
                this.contexts,
                context -> context.identity().names(),
                context -> context.identity().curveOrNull());
        this.lifetimes = List.copyOf(lifetimes);
        this.trust = trust;
        this.stamps = stamps;
    }

    /**
     * What the files say now; null when they cannot be used, and then {@code loading} has problems.
     *
     * @param earlierOrNull the same listener's under the configuration before, whose unchanged contexts are reused
     */
    static ServerMaterial loadOrNull(ServerTls.Plan plan, ServerMaterial earlierOrNull, Loading loading) {
        return loadOrNull(plan, null, earlierOrNull == null ? List.of() : earlierOrNull.contexts, loading);
    }

    /** Reads the same files again. What cannot be used stays as it was, so that one broken file holds up no other. */
    ServerMaterial rereadOrNull(ServerTls.Plan plan, Loading loading) {
        return loadOrNull(plan, this, contexts, loading);
    }

    private static ServerMaterial loadOrNull(
            ServerTls.Plan plan, ServerMaterial beforeOrNull, List<ServerContext> reusable, Loading loading) {
        Trust trust = trustOrNull(plan.config().clientAuth(), beforeOrNull, loading);
        List<CertificateFiles> files = plan.config().certificates();
        List<Identity> before = beforeOrNull == null
                ? Collections.nCopies(files.size(), null)
                : beforeOrNull.contexts.stream().map(ServerContext::identity).toList();
        List<Identity> identities = new ArrayList<>();
        for (int i = 0; i < files.size(); i++) {
            identities.add(Identity.loadOrNull(files.get(i), before.get(i), plan.provider(), loading));
        }
        if (identities.contains(null) || trust == null && plan.config().clientAuth() != null) {
            return null;
        }
        Map<CertificateFiles, ServerContext> byFiles = new HashMap<>();
        reusable.forEach(context -> byFiles.put(context.identity().files(), context));
        List<ServerContext> contexts = new ArrayList<>();
        for (int i = 0; i < files.size(); i++) {
            ServerContext known = byFiles.get(files.get(i));
            boolean unchanged = known != null && known.isMadeOf(identities.get(i), plan, trust);
            contexts.add(unchanged ? known : contextOrNull(plan, identities.get(i), before.get(i), trust, loading));
        }
        if (contexts.contains(null)) {
            return null;
        }
        judgeStaples(contexts, loading);
        return new ServerMaterial(
                contexts, trust, lifetimes(plan.config().clientAuth(), contexts, trust), loading.stamps());
    }

    private static List<Lifetime> lifetimes(ClientAuthConfig auth, List<ServerContext> contexts, Trust trustOrNull) {
        Stream<Lifetime> lists = auth == null || auth.crl() == null
                ? Stream.empty()
                : Stream.of(Lifetime.of(auth.crl(), trustOrNull.revoked()));
        return Stream.concat(contexts.stream().map(context -> Lifetime.of(context.identity())), lists)
                .toList();
    }

    private static Trust trustOrNull(ClientAuthConfig auth, ServerMaterial beforeOrNull, Loading loading) {
        Trust before = beforeOrNull == null ? null : beforeOrNull.trust;
        return auth == null ? null : Trust.loadOrNull(auth.ca(), auth.crl(), before, loading);
    }

    /** A certificate may be sound, and yet nothing that handshakes can be made with. */
    private static ServerContext contextOrNull(
            ServerTls.Plan plan, Identity identity, Identity beforeOrNull, Trust trustOrNull, Loading loading) {
        try {
            return new ServerContext(identity, plan, trustOrNull);
        } catch (SSLException | RuntimeException e) {
            loading.refuse(identity.files(), e);
            return beforeOrNull == null ? null : contextOrNull(plan, beforeOrNull, null, trustOrNull, loading);
        }
    }

    private static void judgeStaples(List<ServerContext> contexts, Loading loading) {
        Instant now = WallClock.source().instant();
        contexts.stream()
                .map(context -> context.judgeStaple(now))
                .filter(Objects::nonNull)
                .forEach(loading::warn);
    }

    List<ServerContext> contexts() {
        return contexts;
    }

    NameChoice<ServerContext> choice() {
        return choice;
    }

    List<Lifetime> lifetimes() {
        return lifetimes;
    }

    /** Null where clients are asked for no certificates. */
    Trust trustOrNull() {
        return trust;
    }

    /** How the files looked before they were read. */
    Map<Path, FileStamp> stamps() {
        return stamps;
    }
}
