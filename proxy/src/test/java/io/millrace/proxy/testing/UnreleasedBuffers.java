package io.millrace.proxy.testing;

import io.netty.buffer.AbstractByteBuf;
import io.netty.util.ResourceLeakDetector;
import java.lang.reflect.Field;
import java.util.Set;

/**
 * A snapshot of the buffers that Netty's leak detector tracks and that are not released yet.
 *
 * <p>Only such a buffer can be a leak. If a test class adds none, the leak check needs no full garbage collection.
 */
final class UnreleasedBuffers {
    private static final Set<?> TRACKED = trackedByNetty();

    private final Set<?> snapshot = Set.copyOf(TRACKED);

    private UnreleasedBuffers() {}

    static UnreleasedBuffers now() {
        return new UnreleasedBuffers();
    }

    boolean hasGainedAny() {
        return !snapshot.containsAll(TRACKED);
    }

    private static Set<?> trackedByNetty() {
        try {
            Field detector = AbstractByteBuf.class.getDeclaredField("leakDetector");
            Field tracked = ResourceLeakDetector.class.getDeclaredField("allLeaks");
            detector.setAccessible(true);
            tracked.setAccessible(true);
            return (Set<?>) tracked.get(detector.get(null));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Netty's leak detector has changed", e);
        }
    }
}
