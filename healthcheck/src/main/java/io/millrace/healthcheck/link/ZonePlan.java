package io.millrace.healthcheck.link;

import io.millrace.healthcheck.schedule.Check;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A zone that is reached over links.
 *
 * @param levels the names of the primary links, then those of each level of backups
 */
@NullMarked
public record ZonePlan(String pool, String zone, List<List<String>> levels, List<Endpoint> endpoints) {

    /**
     * One endpoint of the zone.
     *
     * @param links the links of the zone that can reach its address
     * @param check runs over those links; null for none
     * @param healthCheck whether {@code check} is the endpoint's health check; otherwise it only tests the links
     * @param onChoice receives the first choice and each change, on the health loop; must not block
     */
    public record Endpoint(
            List<String> links, @Nullable Check check, boolean healthCheck, Consumer<LinkChoice> onChoice) {}

    public ZonePlan {
        levels = List.copyOf(levels);
        endpoints = List.copyOf(endpoints);
    }
}
