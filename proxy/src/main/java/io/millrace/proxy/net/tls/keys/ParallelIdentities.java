package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.proxy.config.tls.CertificateFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the certificates of a new listener on several cores. Results and messages keep the order of the list. */
@NullMarked
public final class ParallelIdentities {
    private static final int MAX_THREADS = 8;

    private ParallelIdentities() {}

    /** Has null for each certificate that cannot be used, and then {@code loading} has problems. */
    public static List<@Nullable Identity> read(List<CertificateFiles> all, Provider provider, Loading loading) {
        int cores = Math.min(Runtime.getRuntime().availableProcessors(), MAX_THREADS);
        int threads = Math.min(cores, all.size() / IdentityReader.MANY);
        if (threads < 2) {
            return readHere(all, provider, loading);
        }
        List<Loading> parts = new ArrayList<>();
        List<CompletableFuture<List<@Nullable Identity>>> slices = new ArrayList<>();
        try (ExecutorService pool = Executors.newFixedThreadPool(
                threads, ThreadScope.current().track(task -> new Thread(task, "millrace-certificates")))) {
            for (int i = 0; i < threads; i++) {
                List<CertificateFiles> slice = all.subList(all.size() * i / threads, all.size() * (i + 1) / threads);
                Loading part = loading.newPart();
                parts.add(part);
                slices.add(CompletableFuture.supplyAsync(() -> readHere(slice, provider, part), pool));
            }
            List<@Nullable Identity> identities = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                identities.addAll(slices.get(i).join());
                loading.add(parts.get(i));
                parts.get(i).stamps().forEach(loading::note);
            }
            return identities;
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }

    private static List<@Nullable Identity> readHere(List<CertificateFiles> slice, Provider provider, Loading loading) {
        IdentityReader reader = new IdentityReader(slice.size(), provider, loading);
        List<@Nullable Identity> identities = new ArrayList<>();
        slice.forEach(files -> identities.add(reader.readOrNull(files, null)));
        return identities;
    }
}
