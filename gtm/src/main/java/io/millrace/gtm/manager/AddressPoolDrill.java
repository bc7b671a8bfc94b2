package io.millrace.gtm.manager;

import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The address pools that a drill marks down.
 *
 * @param name marks the events that it causes
 * @param pools their names; unknown ones are ignored
 * @param byProbes whether an address stays in until {@code fall} of its probes have been counted as failed
 * @param rehearsal false for a real incident. In a rehearsal the survivors are checked at their fast interval
 * @param forced whether the operator accepts that a policy has nothing left from the start
 * @param onRealFailure gets a description when an address that carries the traffic of an affected policy really fails,
 *     or none is left. It runs on the event loop and must not block
 */
@NullMarked
public record AddressPoolDrill(
        String name,
        Set<String> pools,
        boolean byProbes,
        boolean rehearsal,
        boolean forced,
        Consumer<String> onRealFailure) {

    public AddressPoolDrill {
        pools = Set.copyOf(pools);
    }
}
