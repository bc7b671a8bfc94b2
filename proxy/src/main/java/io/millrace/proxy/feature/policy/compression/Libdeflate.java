package io.millrace.proxy.feature.policy.compression;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** The functions of the system's libdeflate. Limits: 64-bit Linux, where a pointer and a size are a {@code long}. */
@NullMarked
@SuppressWarnings("restricted")
final class Libdeflate {

    private static final SymbolLookup LIBRARY = SymbolLookup.libraryLookup("libdeflate.so.0", Arena.global());
    private static final MethodHandle ALLOCATE =
            function("alloc_compressor", FunctionDescriptor.of(JAVA_LONG, JAVA_INT));
    private static final MethodHandle FREE = function("free_compressor", FunctionDescriptor.ofVoid(JAVA_LONG));
    private static final MethodHandle COMPRESS = function(
            "gzip_compress",
            FunctionDescriptor.of(
                    JAVA_LONG, JAVA_LONG, ValueLayout.ADDRESS, JAVA_LONG, ValueLayout.ADDRESS, JAVA_LONG));

    private Libdeflate() {}

    private static MethodHandle function(String name, FunctionDescriptor type) {
        return Linker.nativeLinker().downcallHandle(LIBRARY.findOrThrow("libdeflate_" + name), type);
    }

    /** Loads the library, by initializing this class. Errors: {@link LinkageError}. */
    static void link() {
        if (ValueLayout.ADDRESS.byteSize() != Long.BYTES) {
            throw new UnsatisfiedLinkError("this is not a 64-bit system");
        }
    }

    /** Returns 0 if there is no memory. */
    static long allocCompressor(int level) {
        try {
            return (long) ALLOCATE.invokeExact(level);
        } catch (Throwable e) {
            throw new LinkageError("libdeflate", e);
        }
    }

    /** Takes direct buffers, from position to limit. Returns the size of the result, or 0 if it does not fit. */
    static long gzipCompress(long compressor, ByteBuffer in, ByteBuffer out) {
        MemorySegment from = MemorySegment.ofBuffer(in);
        MemorySegment to = MemorySegment.ofBuffer(out);
        try {
            return (long) COMPRESS.invokeExact(compressor, from, from.byteSize(), to, to.byteSize());
        } catch (Throwable e) {
            throw new LinkageError("libdeflate", e);
        }
    }

    static void freeCompressor(long compressor) {
        try {
            FREE.invokeExact(compressor);
        } catch (Throwable e) {
            throw new LinkageError("libdeflate", e);
        }
    }
}
