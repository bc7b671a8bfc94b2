package io.millrace.proxy.net.socket;

import io.netty.channel.unix.Errors;
import io.netty.channel.unix.IovArray;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Two system calls that Netty's native library has and its classes keep to themselves.
 *
 * <p>Threading: any. Why: what Netty offers instead takes a further system call each, {@code getsockname} before each
 * {@code shutdown} and {@code setsockopt} before a send that is to wait for FIN; each is 1.5 % of what a short connection costs.
 */
final class KeptCalls {

    private static final int MSG_MORE = 0x8000;

    /** The library asks for an address in any case. A connected socket does not look at it. */
    private static final byte[] NO_ADDRESS = new byte[4];

    private static final MethodHandle SHUTDOWN = find("shutdown", int.class, boolean.class, boolean.class);
    private static final MethodHandle SEND = find(
            "sendToAddresses",
            int.class,
            boolean.class,
            long.class,
            int.class,
            byte[].class,
            int.class,
            int.class,
            int.class);

    private KeptCalls() {}

    private static MethodHandle find(String name, Class<?>... parameters) {
        try {
            return MethodHandles.privateLookupIn(Socket.class, MethodHandles.lookup())
                    .findStatic(Socket.class, name, MethodType.methodType(int.class, parameters));
        } catch (ReflectiveOperationException otherNetty) {
            throw new LinkageError("Netty has no Socket." + name + " of this form", otherNetty);
        }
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
