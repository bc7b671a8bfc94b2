package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.testing.integration.Messages.Payload;
import io.grpc.testing.integration.Messages.SimpleRequest;
import io.grpc.testing.integration.TestServiceGrpc;
import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.GrpcAnswers;
import io.millrace.proxy.testing.GrpcBackend;
import io.millrace.proxy.testing.RecordingBackend;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cancelled gRPC calls, large messages, and what callers are told of backends that fail. */
@Tag("traffic")
@Timeout(60)
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
final class GrpcFailuresIT {

    private static final int CANCELS = 20;
    private static final int FOUR_MEGABYTES = 4 << 20;
    private static final long CALL_SECONDS = 20;

    @TempDir
    private Path folder;

    @AutoClose
    private GrpcBackend backend;

    @AutoClose
    private RecordingBackend broken;

    @AutoClose
    private SecureNode node;

    private ManagedChannel channel;

    private void start(String listener, String endpoint, String... poolLines) throws Exception {
        node = SecureNode.start(folder, endpoint, poolLines);
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget("localhost:" + node.port(listener))
                .maxInboundMessageSize(2 * FOUR_MEGABYTES);
        channel = listener.equals("clear")
                ? builder.usePlaintext().build()
                : builder.sslContext(GrpcSslContexts.forClient()
                                .trustManager(node.authority().toFile())
                                .build())
                        .build();
    }

    private void startInFrontOfGrpc(String listener) throws Exception {
        backend = new GrpcBackend();
        start(listener, backend.address(), "upstream-protocol: h2");
    }

    @AfterEach
    void endChannel() {
        if (channel != null) {
            channel.shutdownNow();
            Await.until("channel ended", channel::isTerminated);
        }
    }

    private TestServiceGrpc.TestServiceBlockingStub client() {
        return TestServiceGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "secure"})
    void aCancelReachesTheBackend(String listener) throws Exception {
        startInFrontOfGrpc(listener);
        SimpleRequest unanswered = SimpleRequest.newBuilder()
                .setResponseSize(GrpcBackend.NO_ANSWER)
                .build();
        long slowestNanos = 0;
        for (int i = 1; i <= CANCELS; i++) {
            int calls = i;
            Context.CancellableContext context = Context.current().withCancellation();
            context.run(() -> TestServiceGrpc.newStub(channel).unaryCall(unanswered, new GrpcAnswers<>()));
            Await.until("waiting at the backend", () -> backend.waiting() == calls);
            long cancelledNanos = System.nanoTime();
            context.cancel(null);
            Await.until("given up at the backend", () -> backend.cancelled() == calls);
            slowestNanos = Math.max(slowestNanos, backend.cancelledNanos() - cancelledNanos);
        }
        System.out.printf("%s: the slowest cancel took %d ms%n", listener, TimeUnit.NANOSECONDS.toMillis(slowestNanos));
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "secure"})
    void messagesOfFourMegabytesPassBothWays(String listener) throws Exception {
        startInFrontOfGrpc(listener);
        Payload noise = Payload.newBuilder()
                .setBody(ByteString.copyFrom(Noise.of(9, FOUR_MEGABYTES)))
                .build();
        SimpleRequest request = SimpleRequest.newBuilder().setPayload(noise).build();
        assertThat(client().unaryCall(request).getPayload()).isEqualTo(noise);
    }

    private void requireUnavailable() {
        StatusRuntimeException failure = catchThrowableOfType(
                StatusRuntimeException.class, () -> client().unaryCall(SimpleRequest.getDefaultInstance()));
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "secure"})
    void aRefusedConnectionIsUnavailable(String listener) throws Exception {
        start(listener, "127.0.0.1:" + FreePorts.next(), "upstream-protocol: h2");
        requireUnavailable();
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "secure"})
    void aResetConnectionIsUnavailable(String listener) throws Exception {
        broken = RecordingBackend.start(BackendConnection::reset);
        start(listener, broken.address(), "upstream-protocol: h2");
        requireUnavailable();
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "secure"})
    void anAnswerThatDoesNotComeInTimeIsUnavailable(String listener) throws Exception {
        backend = new GrpcBackend();
        start(listener, backend.address(), "upstream-protocol: h2", "timeouts: { response-head: 3s }");
        StatusRuntimeException failure = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> client().unaryCall(SimpleRequest.newBuilder()
                        .setResponseSize(GrpcBackend.NO_ANSWER)
                        .build()));
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        Await.until("given up at the backend", () -> backend.waiting() == 1 && backend.cancelled() == 1);
    }
}
