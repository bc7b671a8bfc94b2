package io.millrace.proxy.feature.acme;

import io.millrace.proxy.config.tls.ManagedNames;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The names for which a listener gets certificates by ACME.
 *
 * @param names in lower case, in the order of the file; a first label of {@code *} makes a wildcard
 * @param ofRoutes whether they are the hosts of its routes, not a list
 */
@NullMarked
public record AcmeNames(Set<String> names, boolean ofRoutes) implements ManagedNames {

    public AcmeNames {
        names = Collections.unmodifiableSet(new LinkedHashSet<>(names));
    }
}
