package io.millrace.proxy.net.transfer;

import java.io.FileDescriptor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.channels.FileChannel;
import java.nio.channels.NetworkChannel;
import org.jspecify.annotations.NullMarked;

/**
 * Reaches the file descriptor of a JDK channel, for calls that the JDK lacks. It goes through
 * {@code jdk.internal.misc}, which the launcher already opens for Netty.
 */
@NullMarked
public final class NioDescriptors {
    public static final int UNKNOWN = -1;

    private NioDescriptors() {}

    /** Returns {@link #UNKNOWN} if the JVM denies the access. */
    public static int of(NetworkChannel channel) {
        try {
            Class<?> type = Class.forName("jdk.internal.misc.Unsafe");
            Object unsafe = type.getMethod("getUnsafe").invoke(null);
            Method offsetOf = type.getMethod("objectFieldOffset", Field.class);
            Object offset = offsetOf.invoke(unsafe, channel.getClass().getDeclaredField("fdVal"));
            return (int) type.getMethod("getInt", Object.class, long.class).invoke(unsafe, channel, offset);
        } catch (ReflectiveOperationException denied) {
            return UNKNOWN;
        }
    }

    /** Returns {@link #UNKNOWN} if the JVM denies the access, or if the file is closed. */
    public static int of(FileChannel channel) {
        try {
            Class<?> type = Class.forName("jdk.internal.misc.Unsafe");
            Object unsafe = type.getMethod("getUnsafe").invoke(null);
            Method offsetOf = type.getMethod("objectFieldOffset", Field.class);
            Object holderAt = offsetOf.invoke(unsafe, channel.getClass().getDeclaredField("fd"));
            Object heldAt = offsetOf.invoke(unsafe, FileDescriptor.class.getDeclaredField("fd"));
            Object holder =
                    type.getMethod("getReference", Object.class, long.class).invoke(unsafe, channel, holderAt);
            return (int) type.getMethod("getInt", Object.class, long.class).invoke(unsafe, holder, heldAt);
        } catch (ReflectiveOperationException denied) {
            return UNKNOWN;
        }
    }
}
