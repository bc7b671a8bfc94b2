package io.millrace.proxy.config.schema;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * An entry in the list of features: a {@code Feature} or a {@code PolicyType}.
 *
 * <p>An extension has no state. The core sections ask for its keys while their classes are initialized, so its
 * constructor and static fields must not use those sections.
 */
@NullMarked
public interface Extension {

    /** Advice for users of HAProxy and nginx, as lines of the table in {@link ForeignHabits}. */
    default List<String> habits() {
        return List.of();
    }
}
