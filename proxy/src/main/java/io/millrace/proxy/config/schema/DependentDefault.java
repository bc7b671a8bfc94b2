package io.millrace.proxy.config.schema;

import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * A rule that moves the default of one key so that it fits the value of another key in the same section. A value that
 * the file sets is never changed, so two values that contradict each other are still an error.
 */
@NullMarked
@FunctionalInterface
public interface DependentDefault {

    /** The section with the default adjusted, if the rule applies. */
    Values apply(Values section);

    /** This rule, applied only where the file sets {@code key}. */
    default DependentDefault onlyIfSet(Key<?> key) {
        return section -> section.says(key) ? apply(section) : section;
    }

    /** If {@code lower} is above {@code upper}, the one that the file leaves out takes the value of the other. */
    static <T extends Comparable<T>> DependentDefault ordered(Key<T> lower, Key<T> upper) {
        return section -> {
            T low = section.of(lower);
            T high = section.of(upper);
            if (low == null || high == null || low.compareTo(high) <= 0) {
                return section;
            }
            return section.says(upper) ? section.withDefault(lower, high) : section.withDefault(upper, low);
        };
    }

    /** {@code key} defaults to {@code value} where the condition holds. */
    static <T> DependentDefault when(Predicate<Values> condition, Key<T> key, T value) {
        return section -> condition.test(section) ? section.withDefault(key, value) : section;
    }
}
