package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** Unary calls with grpc-java, written as {@link Client}'s requests. The target is a method of the manifests' service. */
final class GrpcClient implements AutoCloseable {
    private static final String SERVICE = "gateway_api_conformance.echo_basic.grpcecho.GrpcEcho";
    private static final MethodDescriptor.Marshaller<String> TEXT = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(String value) {
            return new ByteArrayInputStream(value.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public String parse(InputStream stream) {
            try {
                return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    private final ManagedChannel channel;

    GrpcClient(Client listener) {
        channel = ManagedChannelBuilder.forAddress(listener.address(), listener.port())
                .usePlaintext()
                .build();
    }

    /** Checks each line {@code REQUEST -> OUTCOME}. */
    static void expect(Client listener, String table) {
        try (GrpcClient client = new GrpcClient(listener)) {
            table.lines()
                    .map(line -> line.split(" -> +", 2))
                    .forEach(sides ->
                            assertThat(client.call(sides[0])).as("%s", sides[0]).isEqualTo(sides[1]));
        }
    }

    /** The app that replied, or else the name of the status. */
    String call(String text) {
        Client.Request request = Client.Request.parse(text);
        Metadata headers = new Metadata();
        for (String header : request.headers()) {
            String[] parts = header.split(":", 2);
            headers.put(Metadata.Key.of(parts[0], Metadata.ASCII_STRING_MARSHALLER), parts[1]);
        }
        try {
            return ClientCalls.blockingUnaryCall(
                    ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
                    MethodDescriptor.newBuilder(TEXT, TEXT)
                            .setType(MethodDescriptor.MethodType.UNARY)
                            .setFullMethodName(SERVICE + request.target())
                            .build(),
                    CallOptions.DEFAULT.withAuthority(request.host()).withDeadlineAfter(60, TimeUnit.SECONDS),
                    "hello");
        } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode()).as("%s", e.getStatus()).isNotEqualTo(Status.Code.INTERNAL);
            return e.getStatus().getCode().name();
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
