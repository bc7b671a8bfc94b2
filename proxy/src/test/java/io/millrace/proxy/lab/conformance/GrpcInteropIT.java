package io.millrace.proxy.lab.conformance;

import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.millrace.proxy.lab.SecureNode;
import io.millrace.proxy.testing.CleanState;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** gRPC's interoperability suite: its client and its service, without Millrace, and through it in clear text and over TLS. */
@Tag("conformance")
@Timeout(60)
@ExtendWith(CleanState.class)
final class GrpcInteropIT {
    @TempDir
    private static Path folder;

    @AutoClose
    private static InteropServer server;

    @AutoClose
    private static SecureNode node;

    private static SslContext trust;

    @BeforeAll
    static void start() throws Exception {
        server = new InteropServer();
        node = SecureNode.start(folder, server.address(), "upstream-protocol: h2");
        trust = GrpcSslContexts.forClient()
                .trustManager(node.authority().toFile())
                .build();
    }

    private static ManagedChannelBuilder<?> clearTo(String address) {
        return NettyChannelBuilder.forTarget(address)
                .usePlaintext()
                .maxInboundMessageSize(InteropServer.MAX_MESSAGE_BYTES);
    }

    private static ManagedChannelBuilder<?> secured() {
        return NettyChannelBuilder.forTarget("localhost:" + node.port("secure"))
                .sslContext(trust)
                .maxInboundMessageSize(InteropServer.MAX_MESSAGE_BYTES);
    }

    @ParameterizedTest
    @EnumSource
    void everyCasePassesAgainstTheServiceItself(InteropCase each) throws Exception {
        try (InteropClient client = new InteropClient(() -> clearTo(server.address()))) {
            each.runOn(client);
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyCasePassesThroughMillraceInClearText(InteropCase each) throws Exception {
        try (InteropClient client = new InteropClient(() -> clearTo("127.0.0.1:" + node.port("clear")))) {
            each.runOn(client);
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyCasePassesThroughMillraceOverTls(InteropCase each) throws Exception {
        try (InteropClient client = new InteropClient(GrpcInteropIT::secured)) {
            each.runOn(client);
        }
    }
}
