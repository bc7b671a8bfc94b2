package io.millrace.proxy.net.transfer;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.ServerSocketChannel;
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

    /** Takes over a listening socket of a JDK channel in another process. The JDK has no public way to do this. */
    public static ServerSocketChannel adopt(int descriptor, InetSocketAddress bound) throws IOException {
        ServerSocketChannel channel = ServerSocketChannel.open();
        int unused = of(channel);
        try {
            channel.configureBlocking(false);
            Class<?> type = Class.forName("jdk.internal.misc.Unsafe");
            Object unsafe = type.getMethod("getUnsafe").invoke(null);
            Method offsetOf = type.getMethod("objectFieldOffset", Field.class);
            Object holderAt = offsetOf.invoke(unsafe, channel.getClass().getDeclaredField("fd"));
            Object numberAt = offsetOf.invoke(unsafe, channel.getClass().getDeclaredField("fdVal"));
            Object addressAt = offsetOf.invoke(unsafe, channel.getClass().getDeclaredField("localAddress"));
            Object heldAt = offsetOf.invoke(unsafe, FileDescriptor.class.getDeclaredField("fd"));
            Object holder =
                    type.getMethod("getReference", Object.class, long.class).invoke(unsafe, channel, holderAt);
            Method putInt = type.getMethod("putInt", Object.class, long.class, int.class);
            type.getMethod("putReference", Object.class, long.class, Object.class)
                    .invoke(unsafe, channel, addressAt, bound);
            putInt.invoke(unsafe, holder, heldAt, descriptor);
            putInt.invoke(unsafe, channel, numberAt, descriptor);
        } catch (ReflectiveOperationException | IOException e) {
            channel.close();
            TransferMessage.close(descriptor);
            throw new IOException("this Java cannot take over a listening socket: " + e, e);
        }
        TransferMessage.close(unused);
        return channel;
    }
}
