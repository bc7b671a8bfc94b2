package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.report.InForce.BoundListener;
import io.millrace.proxy.net.bandwidth.BandwidthGroup;
import io.millrace.proxy.net.bandwidth.BandwidthGroup.Direction;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A bandwidth group that has at least one listener. */
@NullMarked
public record BandwidthGroupReport(
        String name,

        @JsonPropertyDescription("The limit for each direction")
        long bitsPerSecond,

        List<String> listeners,

        @JsonPropertyDescription("Bytes from clients since the group was configured")
        long bytesIn,

        @JsonPropertyDescription("Bytes to clients since the group was configured")
        long bytesOut,

        @JsonPropertyDescription("Connections that wait for their share to receive from the client")
        int throttledIn,

        @JsonPropertyDescription("Connections that wait for their share to send to the client")
        int throttledOut,

        @JsonPropertyDescription("UDP datagrams dropped above the rate, in both directions")
        long droppedDatagrams) {

    public static List<BandwidthGroupReport> of(List<BoundListener> listeners) {
        Map<BandwidthGroup, List<String>> members = new LinkedHashMap<>();
        for (BoundListener bound : listeners) {
            BandwidthGroup group = bound.listener().bandwidthGroupOrNull();
            if (group != null) {
                members.computeIfAbsent(group, unseen -> new ArrayList<>())
                        .add(bound.config().name());
            }
        }
        return members.entrySet().stream()
                .map(entry -> report(entry.getKey(), entry.getValue()))
                .toList();
    }

    private static BandwidthGroupReport report(BandwidthGroup group, List<String> listeners) {
        return new BandwidthGroupReport(
                group.name(),
                group.bitsPerSecond(),
                listeners,
                group.passedBytes(Direction.IN),
                group.passedBytes(Direction.OUT),
                group.throttledConnections(Direction.IN),
                group.throttledConnections(Direction.OUT),
                group.droppedDatagrams(Direction.IN) + group.droppedDatagrams(Direction.OUT));
    }
}
