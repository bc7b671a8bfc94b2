package io.millrace.proxy.feature.policy.concurrency;

import io.millrace.proxy.control.FeaturePart;
import java.lang.ref.WeakReference;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The slots of the limits that have a {@code group}. Each lives as long as a route or a request uses it.
 *
 * <p>Threading: the thread that applies a configuration.
 */
@NullMarked
final class SlotGroups implements FeaturePart {

    private final Map<Object, WeakReference<Slots>> groups = new HashMap<>();

    Slots find(Object group) {
        WeakReference<Slots> known = groups.get(group);
        Slots slots = known == null ? null : known.get();
        if (slots == null) {
            groups.values().removeIf(each -> each.refersTo(null));
            slots = new Slots(new SecureRandom());
            groups.put(group, new WeakReference<>(slots));
        }
        return slots;
    }
}
