package io.millrace.proxy.config.tls;

import io.millrace.proxy.config.schema.Extension;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Values;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The names for which a listener gets certificates at run time. A reload compares them with {@code equals}. */
@NullMarked
public interface ManagedNames {
    ManagedNames NONE = Set::of;

    /** A feature that supplies certificates. */
    interface Source extends Extension {

        /** Its key in {@code tls}, with which a listener needs no certificate files. */
        Key<?> certificateKey();

        /** The names of a listener that sets this key. */
        ManagedNames managedNames(Values listener);
    }

    Set<String> names();

    /** Whether they are the hosts of routes. Such a name needs no certificate if a file covers it. */
    default boolean ofRoutes() {
        return false;
    }
}
