package io.millrace.proxy.testing;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;
import java.util.Collections;

/** Calls functions of the C library that take and return {@code int}. */
public final class CLibrary {

    private CLibrary() {}

    @SuppressWarnings("restricted")
    public static int call(String function, Integer... arguments) {
        Linker linker = Linker.nativeLinker();
        MemoryLayout[] types =
                Collections.nCopies(arguments.length, ValueLayout.JAVA_INT).toArray(MemoryLayout[]::new);
        try {
            return (int) linker.downcallHandle(
                            linker.defaultLookup().findOrThrow(function),
                            FunctionDescriptor.of(ValueLayout.JAVA_INT, types))
                    .invokeWithArguments(Arrays.asList(arguments));
        } catch (Throwable e) {
            throw new LinkageError(function, e);
        }
    }
}
