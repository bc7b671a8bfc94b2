package io.millrace.proxy.feature.clients;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.traffic.tap.ClientTraffic;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The response of {@code GET /clients}. */
@NullMarked
record TopClients(
        ClientTraffic.Order by,
        @JsonPropertyDescription("How long was counted") double seconds,
        ClientTraffic total,
        @JsonPropertyDescription("The heaviest first") List<ClientTraffic> clients,

        @JsonPropertyDescription(
                "By how much a client's figure of 'by' can be too low; 0 unless there are many clients")
        long undercount,

        @JsonPropertyDescription("The nodes that have counted")
        List<String> nodes,

        List<UncountedNode> missing,

        @JsonPropertyDescription("Says that clients which the kernel forwards are left out; may be missing") @Nullable
        String note) {

    record UncountedNode(String node, String reason) {}
}
