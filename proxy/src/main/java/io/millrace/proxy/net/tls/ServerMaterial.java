package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.IdentityReader;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.ParallelIdentities;
import io.millrace.proxy.net.tls.keys.Provider;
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

    private final ListenerContext listener;
    private final List<CertificateFiles> certificates;
    private final List<ServerContext> contexts;
    private final NameChoice<ServerContext> choice;
    private final List<Lifetime> lifetimes;
    private final Trust trust;
    private final Map<Path, FileStamp> stamps;

    private ServerMaterial(
            ListenerContext listener,
            List<CertificateFiles> certificates,
            List<ServerContext> contexts,
            Trust trust,
            List<Lifetime> lifetimes,
            Map<Path, FileStamp> stamps) {
        this.listener = listener;
        this.certificates = certificates;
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
        return loadOrNull(plan, earlierOrNull, earlierOrNull, false, loading);
    }

    /** As {@link #loadOrNull}, but shares only the unchanged certificates with {@code activeOrNull}, and no context. */
    static ServerMaterial trialOrNull(ServerTls.Plan plan, ServerMaterial activeOrNull, Loading loading) {
        return loadOrNull(plan, activeOrNull, null, false, loading);
    }

    /** Reads the same files again. What cannot be used stays as it was, so that one broken file holds up no other. */
    ServerMaterial rereadOrNull(ServerTls.Plan plan, Loading loading) {
        return loadOrNull(plan, this, this, true, loading);
    }

    /**
     * @param knownOrNull whose unchanged certificates are reused
     * @param earlierOrNull the same if its contexts are reused too
     */
    private static ServerMaterial loadOrNull(
            ServerTls.Plan plan,
            ServerMaterial knownOrNull,
            ServerMaterial earlierOrNull,
            boolean keepsBroken,
            Loading loading) {
        int earlierProblems = loading.problems().size();
        Trust trust = trustOrNull(plan.config().clientAuth(), keepsBroken ? earlierOrNull : null, loading);
        if (trust != null && !keepsBroken && plan.provider() == Provider.BORINGSSL) {
            ClientKeys.warnOfCas(plan.config().clientAuth().ca(), trust, loading);
        }
        List<CertificateFiles> files = plan.config().certificates();
        List<ServerContext> previous =
                knownOrNull == null ? Collections.nCopies(files.size(), null) : knownOrNull.contextsOf(files);
        List<Identity> identities = knownOrNull == null
                ? ParallelIdentities.read(files, plan.provider(), loading)
                : readAgain(plan, previous, loading);
        if (!keepsBroken && loading.problems().size() > earlierProblems) {
            return null;
        }
        ListenerContext listener = earlierOrNull != null && earlierOrNull.listener.isMadeOf(plan, trust)
                ? earlierOrNull.listener
                : new ListenerContext(plan, trust);
        List<ServerContext> contexts = new ArrayList<>();
        for (Identity identity : identities) {
            ServerContext known = previous.get(contexts.size());
            boolean unchanged = known != null && known.isMadeOf(identity, listener);
            contexts.add(
                    unchanged
                            ? known
                            : contextOrNull(listener, identity, keepsBroken ? known.identity() : null, loading));
        }
        if (contexts.contains(null)) {
            return null;
        }
        judgeStaples(contexts, loading);
        if (earlierOrNull != null
                && earlierOrNull.listener == listener
                && earlierOrNull.contexts.equals(contexts)
                && loading.hasStamps(earlierOrNull.stamps)) {
            return earlierOrNull;
        }
        return new ServerMaterial(
                listener,
                files,
                contexts,
                trust,
                lifetimes(plan.config().clientAuth(), contexts, trust),
                loading.stamps());
    }

    /** Its context for each of these files, or null. */
    private List<ServerContext> contextsOf(List<CertificateFiles> files) {
        if (files.equals(certificates)) {
            return contexts;
        }
        Map<CertificateFiles, ServerContext> byFiles = HashMap.newHashMap(contexts.size());
        contexts.forEach(context -> byFiles.put(context.identity().files(), context));
        return files.stream().map(byFiles::get).toList();
    }

    /** On one thread, because the other cores have clients. */
    private static List<Identity> readAgain(ServerTls.Plan plan, List<ServerContext> previous, Loading loading) {
        List<Identity> identities = new ArrayList<>(previous.size());
        IdentityReader reader = new IdentityReader(previous.size(), plan.provider(), loading);
        for (CertificateFiles files : plan.config().certificates()) {
            ServerContext known = previous.get(identities.size());
            // A broken file is a problem even if its old content is returned.
            identities.add(reader.readOrNull(files, known == null ? null : known.identity()));
        }
        return identities;
    }

    private static List<Lifetime> lifetimes(ClientAuthConfig auth, List<ServerContext> contexts, Trust trustOrNull) {
        Stream<Lifetime> lists = auth == null || auth.crl() == null
                ? Stream.empty()
                : Stream.of(Lifetime.of(auth.crl(), trustOrNull.revoked()));
        return Stream.concat(contexts.stream().map(context -> context.identity().lifetime()), lists)
                .toList();
    }

    private static Trust trustOrNull(ClientAuthConfig auth, ServerMaterial beforeOrNull, Loading loading) {
        Trust before = beforeOrNull == null ? null : beforeOrNull.trust;
        return auth == null ? null : Trust.loadOrNull(auth.ca(), auth.crl(), before, loading);
    }

    /** A certificate may be sound, and yet nothing that handshakes can be made with. */
    private static ServerContext contextOrNull(
            ListenerContext listener, Identity identity, Identity beforeOrNull, Loading loading) {
        try {
            return new ServerContext(identity, listener);
        } catch (SSLException | RuntimeException e) {
            loading.refuse(identity.files(), e);
            return beforeOrNull == null ? null : contextOrNull(listener, beforeOrNull, null, loading);
        }
    }

    private static void judgeStaples(List<ServerContext> contexts, Loading loading) {
        Instant now = WallClock.source().instant();
        contexts.stream()
                .map(context -> context.judgeStaple(now))
                .filter(Objects::nonNull)
                .forEach(loading::warn);
    }

    ListenerContext listener() {
        return listener;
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
