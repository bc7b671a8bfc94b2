package io.millrace.proxy.lab.overload;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.StreamObserver;
import io.grpc.testing.integration.Messages.SimpleRequest;
import io.grpc.testing.integration.Messages.SimpleResponse;
import io.grpc.testing.integration.TestServiceGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** A grpc-java server on loopback that responds with its port. Its health service always reports SERVING. */
final class GrpcServer extends TestServiceGrpc.TestServiceImplBase implements AutoCloseable {
    enum Mode {
        SERVE,
        FAIL_TRAILERS_ONLY,
        FAIL_AFTER_HEAD
    }

    private final Server server;
    private volatile Mode mode = Mode.SERVE;

    GrpcServer(int port) throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                .addService(this)
                .addService(new HealthStatusManager().getHealthService())
                .build();
        server.start();
    }

    void switchTo(Mode next) {
        mode = next;
    }

    @Override
    public void unaryCall(SimpleRequest request, StreamObserver<SimpleResponse> client) {
        Mode current = mode;
        if (current != Mode.FAIL_TRAILERS_ONLY) {
            client.onNext(SimpleResponse.newBuilder()
                    .setServerId(Integer.toString(server.getPort()))
                    .build());
        }
        if (current == Mode.SERVE) {
            client.onCompleted();
        } else {
            client.onError(Status.UNAVAILABLE.asException());
        }
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
