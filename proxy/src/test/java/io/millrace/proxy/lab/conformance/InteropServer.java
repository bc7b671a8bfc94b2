package io.millrace.proxy.lab.conformance;

import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.testing.integration.TestServiceImpl;
import io.millrace.proxy.testing.Await;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/** The test service of gRPC's interoperability suite on a free loopback port, in clear text. */
final class InteropServer implements AutoCloseable {
    /** Above the largest message of the suite. */
    static final int MAX_MESSAGE_BYTES = 16 << 20;

    private final ScheduledExecutorService executor = Executors.newScheduledThreadPool(2);
    private final Server server;

    InteropServer() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .addService(ServerInterceptors.intercept(
                        new TestServiceImpl(executor).bindService(), TestServiceImpl.interceptors()))
                .build()
                .start();
    }

    String address() {
        return "127.0.0.1:" + server.getPort();
    }

    @Override
    public void close() {
        server.shutdownNow();
        Await.until("gRPC server ended", server::isTerminated);
        executor.shutdownNow();
    }
}
