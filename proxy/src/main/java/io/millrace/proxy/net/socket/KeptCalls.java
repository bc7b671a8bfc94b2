package io.millrace.proxy.net.socket;

import io.netty.channel.DefaultFileRegion;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.unix.Errors;
import io.netty.channel.unix.IovArray;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Three system calls that Netty's native library has and its classes keep to themselves.
 *
 * <p>Threading: any. Why: what Netty offers instead takes a further system call each, {@code getsockname} before each
 * {@code shutdown} and {@code setsockopt} before a send that is to wait for FIN; each is 1.5 % of what a short connection costs. It offers
 * {@code sendfile} only through a channel.
 */
final class KeptCalls {

    private static final int MSG_MORE = 0x8000;

    /** The library asks for an address in any case. A connected socket does not look at it. */
    private static final byte[] NO_ADDRESS = new byte[4];

    private static final MethodHandle SHUTDOWN =
            find(Socket.class, "shutdown", int.class, int.class, boolean.class, boolean.class);
    private static final MethodHandle SEND = find(
            Socket.class,
            "sendToAddresses",
            int.class,
            int.class,
            boolean.class,
            long.class,
            int.class,
            byte[].class,
            int.class,
            int.class,
            int.class);

    private static final MethodHandle SEND_FILE = find(
            LinuxSocket.class,
            "sendFile",
            long.class,
            int.class,
            DefaultFileRegion.class,
            long.class,
            long.class,
            long.class);

    private KeptCalls() {}

    private static MethodHandle find(Class<?> owner, String name, Class<?> result, Class<?>... parameters) {
        try {
            return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
                    .findStatic(owner, name, MethodType.methodType(result, parameters));
        } catch (ReflectiveOperationException otherNetty) {
            throw new LinkageError("Netty has no " + owner.getSimpleName() + "." + name + " of this form", otherNetty);
        }
    }

    /** Returns how many bytes the kernel has taken, or -1 at the end of the file. */
    static int sendFile(int socket, DefaultFileRegion file, long position, int bytes) throws IOException {
        int sent;
        try {
            sent = (int) (long) SEND_FILE.invokeExact(socket, file, 0L, position, (long) bytes);
        } catch (Throwable e) {
            throw new LinkageError("sendfile", e);
        }
        return sent > 0 ? sent : sent == 0 ? -1 : Errors.ioResult("sendfile", sent);
    }

    /** Sends FIN. Returns a negative number where that fails. */
    static int endOutput(int socket) {
        try {
            return (int) SHUTDOWN.invokeExact(socket, false, true);
        } catch (Throwable e) {
            throw new LinkageError("shutdown", e);
        }
    }

    /**
     * Sends, but keeps what does not fill a packet until more is sent, or FIN, or for 200 ms at most. Returns how many bytes the
     * kernel has taken. Errors: as those of {@link Socket#sendAddress}.
     */
    static int sendBeforeMore(int socket, IovArray vector) throws IOException {
        int sent;
        try {
            sent = (int) SEND.invokeExact(
                    socket, false, vector.memoryAddress(0), vector.count(), NO_ADDRESS, 0, 0, MSG_MORE);
        } catch (Throwable e) {
            throw new LinkageError("sendmsg", e);
        }
        return sent >= 0 ? sent : Errors.ioResult("sendmsg", sent);
    }
}
