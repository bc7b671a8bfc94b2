package io.millrace.proxy.config.schema;

import java.util.List;
import java.util.Objects;
import java.util.ServiceLoader;
import org.jspecify.annotations.NullMarked;

/** The list of features, for packages that must not import it. Threading: immutable. */
@NullMarked
public final class Extensions {

    /** Implemented once, by {@code node.Features}, and found through its service file. */
    public interface Provider {
        List<Extension> extensions();
    }

    private static final List<Extension> ALL = ServiceLoader.load(Provider.class, Provider.class.getClassLoader())
            .findFirst()
            .orElseThrow()
            .extensions();

    private Extensions() {}

    /** The extensions of one type, in the order of the list. */
    public static <T> List<T> of(Class<T> type) {
        Objects.requireNonNull(
                ALL, "a static field or constructor of a feature uses a core section of the configuration");
        return ALL.stream().filter(type::isInstance).map(type::cast).toList();
    }
}
