package io.millrace.gtm.server;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import com.sun.jna.Pointer;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** The socket calls of {@link BatchedUdpSocket}, through JNA. Pointers are {@code long}, so that no call allocates. */
@NullMarked
final class Libc {

    /** Whether the calls work here. The constants and structure layouts are those of these two platforms. */
    static final boolean AVAILABLE = Set.of("Linux amd64", "Linux aarch64")
                    .contains(System.getProperty("os.name") + " " + System.getProperty("os.arch"))
            && register();

    private Libc() {}

    private static boolean register() {
        try {
            // An installation has JNA's library unpacked, since the temp directory may be noexec.
            for (String entry : System.getProperty("java.library.path", "").split(File.pathSeparator, -1)) {
                File directory = new File(entry, "jna-" + Platform.RESOURCE_PREFIX);
                if (!entry.isEmpty() && directory.isDirectory()) {
                    System.getProperties().putIfAbsent("jna.boot.library.path", directory.getPath());
                    System.getProperties().putIfAbsent("jna.nounpack", "true");
                }
            }
            Native.register(Libc.class, NativeLibrary.getProcess());
            return true;
        } catch (LinkageError e) {
            LoggerFactory.getLogger(Libc.class)
                    .info("DNS over UDP uses Java's slower sockets, because JNA cannot be loaded: {}", e.getMessage());
            return false;
        }
    }

    static long addressOf(ByteBuffer direct) {
        return Pointer.nativeValue(Native.getDirectBufferPointer(direct));
    }

    /** The error of this thread's last call. */
    static int errno() {
        return Native.getLastError();
    }

    /** Returns the result of a call, or throws its error. */
    static int check(int result) throws IOException {
        if (result < 0) {
            throw new IOException(strerror(errno()));
        }
        return result;
    }

    static native int socket(int domain, int type, int protocol);

    static native int setsockopt(int fd, int level, int name, int[] value, int length);

    static native int bind(int fd, byte[] address, int length);

    static native int recvmmsg(int fd, long messages, int count, int flags, long timeout);

    static native int sendmmsg(int fd, long messages, int count, int flags);

    static native int fcntl(int fd, int command, int argument);

    static native int shutdown(int fd, int how);

    static native int close(int fd);

    static native String strerror(int errno);
}
