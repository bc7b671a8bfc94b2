package io.millrace.proxy.feature.forwarding;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.Words;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The {@code forwarding} member of {@code /status}. */
@NullMarked
record ForwardingReport(
        List<ForwardedAddress> services,

        @JsonPropertyDescription("Settings of the host that hinder forwarding")
        List<ProblemReport> hostProblems) {
    record ForwardedEndpoint(
            String name,

            @JsonPropertyDescription("False if it has left the pool and still has flows")
            boolean inPool,

            @JsonPropertyDescription("Open flows whose last packet passed this node")
            int connections,

            @JsonPropertyDescription("Flows that this node has sent to it")
            long started,

            @JsonPropertyDescription("Including IP and transport headers")
            long sentBytes,

            @JsonPropertyDescription("Missing with direct, where replies bypass the node") @Nullable
            Long receivedBytes) {}

    record ForwardedAddress(
            String listener,
            String pool,
            String address,
            @JsonPropertyDescription("tcp or udp") String protocol,
            @JsonPropertyDescription("nat or direct") String mode,
            @JsonPropertyDescription("Its nftables table") String table,

            @JsonPropertyDescription("Whether its rules are in the kernel")
            boolean active,

            @JsonPropertyDescription("Whether the configuration no longer has it, and it only finishes its flows")
            boolean retired,

            @JsonPropertyDescription("Open flows whose last packet passed this node")
            int connections,

            @JsonPropertyDescription("Open flows of other nodes, which this node can take over")
            int copies,

            @JsonPropertyDescription("Entries of the source affinity table")
            int sessions,

            @JsonPropertyDescription("The nodes that it exchanges flows with")
            List<String> peers,

            @JsonPropertyDescription("How often a limit kept a flow or session from being recorded")
            long omitted,

            @JsonPropertyDescription("Whether omitted rose in the last minute")
            boolean omittedRecently,

            @JsonPropertyDescription("How often its table was restored")
            long restores,

            @JsonPropertyDescription("Whether restores rose in the last minute")
            boolean restoredRecently,

            @JsonPropertyDescription("The endpoints that have had traffic")
            List<ForwardedEndpoint> endpoints,

            @JsonPropertyDescription("An error of the last seconds; may be missing") @Nullable
            String failure) {
        static ForwardedAddress of(ServiceState state) {
            Service service = state.service();
            return new ForwardedAddress(
                    state.listener(),
                    state.pool(),
                    IpLiteral.textWithPort(service.address()),
                    service.protocol(),
                    Words.word(service.mode()),
                    service.table(),
                    state.forwarding(),
                    state.retired(),
                    state.flows().open() - state.flows().copies(),
                    state.flows().copies(),
                    state.sessions(),
                    state.peers(),
                    state.omitted(),
                    state.omittedRecently(),
                    state.restores(),
                    state.restoredRecently(),
                    state.endpoints(),
                    state.failure());
        }
    }
}
