package io.millrace.proxy.config;

import java.util.Collection;
import org.jspecify.annotations.NullMarked;

/** The listeners whose traffic the kernel forwards. {@link Config#find} returns null if there are none. */
@NullMarked
public interface KernelListeners {
    Collection<String> names();
}
