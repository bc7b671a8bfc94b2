package io.millrace.proxy.net.tls;

import io.netty.handler.ssl.SslContext;
import io.netty.util.ReferenceCountUtil;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The native TLS contexts and keys to release once their owners are unreachable.
 *
 * <p>Threading: any thread. Why not a {@code Cleaner}: its thread would outlive an embedded node.
 */
@NullMarked
final class NativeContexts {
    private static final ReferenceQueue<Object> UNREACHABLE = new ReferenceQueue<>();
    private static final Map<Reference<?>, Runnable> OWNED = new ConcurrentHashMap<>();

    private NativeContexts() {}

    static void register(Object owner, List<SslContext> contexts) {
        releaseUnused();
        releaseAfter(owner, () -> contexts.forEach(ReferenceCountUtil::release));
    }

    /** Releases nothing now, so a worker may call it. */
    static void releaseAfter(Object owner, Runnable release) {
        OWNED.put(new PhantomReference<>(owner, UNREACHABLE), release);
    }

    static void releaseUnused() {
        for (Reference<?> owner = UNREACHABLE.poll(); owner != null; owner = UNREACHABLE.poll()) {
            Objects.requireNonNull(OWNED.remove(owner)).run();
        }
    }
}
