package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.testing.integration.EmptyProtos.Empty;
import io.grpc.testing.integration.Messages.EchoStatus;
import io.grpc.testing.integration.Messages.Payload;
import io.grpc.testing.integration.Messages.ResponseParameters;
import io.grpc.testing.integration.Messages.SimpleRequest;
import io.grpc.testing.integration.Messages.SimpleResponse;
import io.grpc.testing.integration.Messages.StreamingInputCallRequest;
import io.grpc.testing.integration.Messages.StreamingInputCallResponse;
import io.grpc.testing.integration.Messages.StreamingOutputCallRequest;
import io.grpc.testing.integration.Messages.StreamingOutputCallResponse;
import io.grpc.testing.integration.TestServiceGrpc;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.GrpcAnswers;
import io.millrace.proxy.testing.GrpcBackend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** gRPC of grpc-java on both sides, over HTTP/2 from end to end. */
@ExtendWith(CleanState.class)
@Tag("lab")
class GrpcIT {
    private static final List<String> H2 = List.of("upstream-protocol: h2");
    private static final String BACKEND_CONNECTIONS = "millrace.endpoint.http2.connections.open";
    private static final int FOUR_MEGABYTES = 4 << 20;
    private static final long BOUND_SECONDS = 20;

    @AutoClose
    private GrpcBackend backend;

    @AutoClose
    private TestNode node;

    private ManagedChannel channel;

    @BeforeEach
    void start() throws Exception {
        backend = new GrpcBackend();
        node = TestNode.start(config(H2));
        channel = NettyChannelBuilder.forAddress(node.web())
                .usePlaintext()
                .maxInboundMessageSize(2 * FOUR_MEGABYTES)
                .build();
    }

    private String config(List<String> poolLines) {
        return Setup.http(List.of("http2: { enabled: on }"), poolLines, backend.address());
    }

    @AfterEach
    void endChannel() {
        channel.shutdownNow();
        Await.until("channel ended", channel::isTerminated);
    }

    private TestServiceGrpc.TestServiceBlockingStub client() {
        return TestServiceGrpc.newBlockingStub(channel).withDeadlineAfter(BOUND_SECONDS, TimeUnit.SECONDS);
    }

    private static Payload payload(int bytes) {
        byte[] content = new byte[bytes];
        new Random(bytes).nextBytes(content);
        return Payload.newBuilder().setBody(ByteString.copyFrom(content)).build();
    }

    private static SimpleRequest neverAnswered() {
        return SimpleRequest.newBuilder().setResponseSize(GrpcBackend.NO_ANSWER).build();
    }

    private StatusRuntimeException failure(SimpleRequest request) {
        return failure(client(), request);
    }

    private static StatusRuntimeException failure(
            TestServiceGrpc.TestServiceBlockingStub client, SimpleRequest request) {
        return catchThrowableOfType(StatusRuntimeException.class, () -> client.unaryCall(request));
    }

    @Test
    void unaryMessagesOfNothingToFourMegabytesPassBothWays() {
        for (int bytes : new int[] {0, 1, 100, 65_536, FOUR_MEGABYTES}) {
            SimpleResponse answer = client().unaryCall(SimpleRequest.newBuilder()
                    .setPayload(payload(bytes))
                    .build());
            assertThat(answer.getPayload()).isEqualTo(payload(bytes));
        }
    }

    @Test
    void aServerStreamsManyMessages() {
        StreamingOutputCallRequest.Builder request =
                StreamingOutputCallRequest.newBuilder().setPayload(payload(100_000));
        for (int i = 0; i < 50; i++) {
            request.addResponseParameters(ResponseParameters.newBuilder().setSize(2_000 * i));
        }
        List<Integer> sizes = new ArrayList<>();
        client().streamingOutputCall(request.build())
                .forEachRemaining(
                        answer -> sizes.add(answer.getPayload().getBody().size()));
        assertThat(sizes).hasSize(50).isSorted().last().isEqualTo(98_000);
    }

    @Test
    void aClientStreamsManyMessages() throws Exception {
        GrpcAnswers<StreamingInputCallResponse> answers = new GrpcAnswers<>();
        var requests = TestServiceGrpc.newStub(channel).streamingInputCall(answers);
        for (int i = 0; i < 50; i++) {
            requests.onNext(StreamingInputCallRequest.newBuilder()
                    .setPayload(payload(10_000))
                    .build());
        }
        requests.onCompleted();
        assertThat(answers.next().getAggregatedPayloadSize()).isEqualTo(500_000);
        assertThat(answers.end()).isEqualTo(Status.Code.OK);
    }

    @Test
    void bothSidesStreamInTurns() throws Exception {
        GrpcAnswers<StreamingOutputCallResponse> answers = new GrpcAnswers<>();
        var requests = TestServiceGrpc.newStub(channel).fullDuplexCall(answers);
        for (int i = 1; i <= 50; i++) {
            requests.onNext(StreamingOutputCallRequest.newBuilder()
                    .setPayload(payload(i * 100))
                    .build());
            assertThat(answers.next().getPayload()).isEqualTo(payload(i * 100));
        }
        requests.onCompleted();
        assertThat(answers.end()).isEqualTo(Status.Code.OK);
    }

    @Test
    void aRefusalKeepsItsStatusItsMessageAndItsTrailers() {
        EchoStatus status = EchoStatus.newBuilder()
                .setCode(Status.Code.FAILED_PRECONDITION.value())
                .setMessage("täglich voll \t\n %")
                .build();
        StatusRuntimeException failure =
                failure(SimpleRequest.newBuilder().setResponseStatus(status).build());
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        assertThat(failure.getStatus().getDescription()).isEqualTo("täglich voll \t\n %");
        assertThat(failure.getTrailers().get(GrpcBackend.WHY)).isEqualTo("because");
    }

    @Test
    void aMethodThatTheBackendDoesNotHaveIsUnimplemented() {
        StatusRuntimeException failure = catchThrowableOfType(
                StatusRuntimeException.class, () -> client().unimplementedCall(Empty.getDefaultInstance()));
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.UNIMPLEMENTED);
    }

    @Test
    void aDeadlineEndsTheCallOnBothSides() {
        for (int calls = 0; calls == 0 || calls < 20 && backend.waiting() == 0; calls++) {
            var impatient = TestServiceGrpc.newBlockingStub(channel).withDeadlineAfter(500, TimeUnit.MILLISECONDS);
            assertThat(failure(impatient, neverAnswered()).getStatus().getCode())
                    .isEqualTo(Status.Code.DEADLINE_EXCEEDED);
        }
        awaitGivenUp();
    }

    /** As it may be the first to do when the client is busy; that is no failure of it, however often it happens. */
    @Test
    void aDeadlineThatTheBackendKeepsIsToldAsOne() throws Exception {
        byte[] framed = framed(neverAnswered());
        String[] call = request(
                "POST",
                "/grpc.testing.TestService/UnaryCall",
                "content-type",
                "application/grpc",
                "te",
                "trailers",
                "grpc-timeout",
                "20m");
        try (Http2Client client = Http2Client.connect(node.web())) {
            for (int stream = 1; stream < 20; stream += 2) {
                client.headers(stream, false, call).frame(Http2Client.DATA, Http2Client.END_STREAM, stream, framed);
                assertThat(client.answer(stream).fields()).containsEntry("grpc-status", "4");
            }
        }
    }

    @Test
    void aCallOverHttp3GetsItsMessageAndItsStatus(@TempDir Path directory) throws Exception {
        Certificates.PemFiles pem = Certificates.write(directory, "a", Certificates.ecdsa("a", "a.test"));
        String tls = "tls: { certificates: { certificate: %s, key: %s } }".formatted(pem.chain(), pem.key());
        String config = Setup.listener("web", "https", List.of("http3: on", tls))
                + Setup.pool(H2, Setup.zone("a", "primary", backend.address()));
        Payload payload = payload(100_000);
        EchoStatus notFound =
                EchoStatus.newBuilder().setCode(5).setMessage("gone").build();

        try (TestNode front = TestNode.start(config);
                Http3Client client = Http3Client.connect(front.web())) {
            Http3Client.Reply echoed = unaryCall(
                    client, SimpleRequest.newBuilder().setPayload(payload).build());
            assertThat(echoed.body().getBytes(StandardCharsets.ISO_8859_1))
                    .isEqualTo(framed(
                            SimpleResponse.newBuilder().setPayload(payload).build()));
            assertThat(echoed.trailers()).containsEntry("grpc-status", "0");

            Http3Client.Reply trailersOnly = unaryCall(
                    client,
                    SimpleRequest.newBuilder().setResponseStatus(notFound).build());
            assertThat(trailersOnly.headers())
                    .containsEntry("grpc-status", "5")
                    .containsEntry("grpc-message", "gone")
                    .containsEntry("why", "because");
            assertThat(trailersOnly.body()).isEmpty();
            assertThat(trailersOnly.trailers()).isEmpty();
            assertThat(trailersOnly.resetCode()).isEqualTo(-1);
        }
    }

    private static Http3Client.Reply unaryCall(Http3Client client, SimpleRequest request) throws IOException {
        return client.start(
                        "POST",
                        "/grpc.testing.TestService/UnaryCall",
                        "content-type",
                        "application/grpc",
                        "te",
                        "trailers")
                .data(new String(framed(request), StandardCharsets.ISO_8859_1))
                .end()
                .reply();
    }

    private static byte[] framed(MessageLite message) {
        byte[] bytes = message.toByteArray();
        return ByteBuffer.allocate(5 + bytes.length)
                .put((byte) 0)
                .putInt(bytes.length)
                .put(bytes)
                .array();
    }

    @Test
    void aCancelReachesTheBackend() {
        Context.CancellableContext context = Context.current().withCancellation();
        context.run(() -> TestServiceGrpc.newStub(channel).unaryCall(neverAnswered(), new GrpcAnswers<>()));
        Await.until("waiting at the backend", () -> backend.waiting() == 1);
        context.cancel(null);
        Await.until("given up at the backend", () -> backend.cancelled() == 1);
    }

    @Test
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aBackendThatCannotBeReachedIsUnavailable() throws Exception {
        node.reload(config(List.of(H2.get(0), "connect-retry: off")));
        assertThat(client().unaryCall(SimpleRequest.getDefaultInstance()).getPayload())
                .isEqualTo(payload(0));
        assertThat(node.meter(BACKEND_CONNECTIONS)).isEqualTo(1);
        backend.close();
        // A call on the old connection would fail without a connect, and so without a connect backoff.
        Await.until("the node has seen the connection close", () -> node.meter(BACKEND_CONNECTIONS) == 0);
        assertThat(failure(SimpleRequest.getDefaultInstance()).getStatus().getCode())
                .isEqualTo(Status.Code.UNAVAILABLE);
        awaitLogged("PANIC_ENTERED");
    }

    @Test
    @ExpectedLog({"ENDPOINT_DOWN", "ENDPOINT_EJECTED", "POOL_EMPTY"})
    void aPoolWithoutAnEndpointThatWorksIsUnavailable() throws Exception {
        backend.close();
        node.reload(config(List.of(
                H2.get(0),
                "health-check: { type: tcp, interval: 500ms, timeout: 300ms, fall: 1, fast-interval: 200ms }",
                "connect-retry: off",
                "failover: { panic-threshold: off }")));
        awaitLogged("POOL_EMPTY");
        assertThat(failure(SimpleRequest.getDefaultInstance()).getStatus().getCode())
                .isEqualTo(Status.Code.UNAVAILABLE);
    }

    private static void awaitLogged(String event) {
        Await.until(
                event,
                () -> CapturedLog.attached().lines().stream()
                        .anyMatch(line -> line.message().contains(event)));
    }

    @Test
    void aBackendThatAnswersTooLateIsUnavailable() throws Exception {
        // The first call of a server is slow, and might be cancelled before it waits.
        assertThat(client().unaryCall(SimpleRequest.getDefaultInstance())).isNotNull();
        node.reload(config(List.of(H2.get(0), "timeouts: { response-head: 1s }")));
        assertThat(failure(neverAnswered()).getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        awaitGivenUp();
    }

    @Test
    void aBackendThatStallsInTheMiddleOfACallIsUnavailable() throws Exception {
        node.reload(config(List.of(H2.get(0), "timeouts: { stream-idle: 1s }")));
        GrpcAnswers<StreamingOutputCallResponse> answers = new GrpcAnswers<>();
        TestServiceGrpc.newStub(channel)
                .fullDuplexCall(answers)
                .onNext(StreamingOutputCallRequest.newBuilder()
                        .setPayload(payload(100))
                        .build());
        assertThat(answers.next().getPayload()).isEqualTo(payload(100));
        assertThat(answers.end()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    private void awaitGivenUp() {
        Await.until("given up at the backend", () -> backend.waiting() > 0 && backend.cancelled() == backend.waiting());
    }
}
