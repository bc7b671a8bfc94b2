package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.AddressStatus;
import io.millrace.healthcheck.Health;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An address pool of the traffic manager. */
@NullMarked
public record AddressPoolReport(
        String name,

        @JsonPropertyDescription("Whether it has at least minAvailable available addresses")
        boolean available,

        int availableAddresses,
        int minAvailable,
        int addressCount,

        @JsonPropertyDescription("In a list of pools: at most 20, those with a problem first")
        List<AddressReport> addresses) {

    /** An IP address or a host name of a pool. */
    public record AddressReport(
            String address,
            int weight,

            @JsonPropertyDescription("The result of health, override and weight")
            AddressStatus.State state,

            Health health,

            @JsonPropertyDescription("The cause of its health")
            String cause,

            @JsonPropertyDescription("True if only a drill makes its health down, else missing") @Nullable
            Boolean drilled,

            @JsonPropertyDescription("Missing if none applies") @Nullable
            GtmOverrideReport override) {

        static AddressReport of(AddressStatus status) {
            return new AddressReport(
                    status.address().text(),
                    status.address().weight(),
                    status.state(),
                    status.verdict().health(),
                    status.verdict().cause(),
                    status.drilled() ? Boolean.TRUE : null,
                    GtmOverrideReport.ofNullable(status.override()));
        }
    }

    static AddressPoolReport of(AddressPoolStatus pool, int maxAddresses) {
        Stream<AddressStatus> addresses = pool.addresses().stream();
        if (pool.addresses().size() > maxAddresses) {
            addresses = addresses.sorted(Comparator.comparing(AddressPoolReport::isNormal));
        }
        return new AddressPoolReport(
                pool.name(),
                pool.available(),
                pool.availableAddresses(),
                pool.pool().requiredAddresses(),
                pool.addresses().size(),
                addresses.limit(maxAddresses).map(AddressReport::of).toList());
    }

    static boolean isNormal(AddressStatus address) {
        return address.state() == AddressStatus.State.AVAILABLE && address.override() == null;
    }
}
