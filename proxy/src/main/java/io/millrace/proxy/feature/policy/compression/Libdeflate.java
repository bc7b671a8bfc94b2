package io.millrace.proxy.feature.policy.compression;

import com.sun.jna.FunctionMapper;
import com.sun.jna.Library;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import io.millrace.proxy.net.loop.JnaLoader;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The functions of the system's libdeflate. Limits: 64-bit Linux, where a pointer and a size are a {@code long}. */
@NullMarked
final class Libdeflate {

    private static final String SEARCH_PATH = "jna.platform.library.path";

    private Libdeflate() {}

    /** Links the native methods. Errors: {@link LinkageError}. */
    static void link() {
        if (!Platform.isLinux() || !Platform.is64Bit()) {
            throw new UnsatisfiedLinkError("this is not 64-bit Linux");
        }
        // Without the property, JNA starts ldconfig, a child that would briefly hold copies of all sockets.
        System.getProperties().putIfAbsent(SEARCH_PATH, "");
        try {
            JnaLoader.load();
        } finally {
            System.getProperties().remove(SEARCH_PATH, "");
        }
        FunctionMapper names = (library, method) ->
                "libdeflate_" + method.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
        Native.register(
                Libdeflate.class,
                NativeLibrary.getInstance("libdeflate.so.0", Map.of(Library.OPTION_FUNCTION_MAPPER, names)));
    }

    /** Returns 0 if there is no memory. */
    static native long allocCompressor(int level);

    /** Takes direct buffers, from their positions. Returns the size of the result, or 0 if it does not fit. */
    static native long gzipCompress(long compressor, ByteBuffer in, long inBytes, ByteBuffer out, long outBytes);

    static native void freeCompressor(long compressor);
}
