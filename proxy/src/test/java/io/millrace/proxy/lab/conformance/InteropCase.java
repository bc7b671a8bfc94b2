package io.millrace.proxy.lab.conformance;

import io.grpc.testing.integration.AbstractInteropTest;

/**
 * The cases of gRPC's interoperability suite that need no accounts at a cloud.
 *
 * <p>Spec: doc/interop-test-descriptions.md of gRPC. The compressed cases that ask first whether the server looks at
 * compression are left out, since the Java server does not.
 */
enum InteropCase {
    EMPTY_UNARY(AbstractInteropTest::emptyUnary),
    LARGE_UNARY(AbstractInteropTest::largeUnary),
    CLIENT_COMPRESSED_UNARY(client -> client.clientCompressedUnary(false)),
    SERVER_COMPRESSED_UNARY(AbstractInteropTest::serverCompressedUnary),
    CLIENT_STREAMING(AbstractInteropTest::clientStreaming),
    CLIENT_COMPRESSED_STREAMING(client -> client.clientCompressedStreaming(false)),
    SERVER_STREAMING(AbstractInteropTest::serverStreaming),
    SERVER_COMPRESSED_STREAMING(AbstractInteropTest::serverCompressedStreaming),
    PING_PONG(AbstractInteropTest::pingPong),
    EMPTY_STREAM(AbstractInteropTest::emptyStream),
    CUSTOM_METADATA(AbstractInteropTest::customMetadata),
    STATUS_CODE_AND_MESSAGE(AbstractInteropTest::statusCodeAndMessage),
    SPECIAL_STATUS_MESSAGE(AbstractInteropTest::specialStatusMessage),
    UNIMPLEMENTED_METHOD(AbstractInteropTest::unimplementedMethod),
    UNIMPLEMENTED_SERVICE(AbstractInteropTest::unimplementedService),
    CANCEL_AFTER_BEGIN(AbstractInteropTest::cancelAfterBegin),
    CANCEL_AFTER_FIRST_RESPONSE(AbstractInteropTest::cancelAfterFirstResponse),
    TIMEOUT_ON_SLEEPING_SERVER(AbstractInteropTest::timeoutOnSleepingServer),
    VERY_LARGE_REQUEST(AbstractInteropTest::veryLargeRequest),
    VERY_LARGE_RESPONSE(AbstractInteropTest::veryLargeResponse),
    FULL_DUPLEX(AbstractInteropTest::fullDuplexCallShouldSucceed),
    HALF_DUPLEX(AbstractInteropTest::halfDuplexCallShouldSucceed),
    SERVER_STREAMING_FLOW_CONTROL(AbstractInteropTest::serverStreamingShouldBeFlowControlled),
    DEADLINE_EXCEEDED(AbstractInteropTest::deadlineExceeded),
    DEADLINE_EXCEEDED_STREAMING(AbstractInteropTest::deadlineExceededServerStreaming),
    GRACEFUL_SHUTDOWN(AbstractInteropTest::gracefulShutdown);

    private final Run run;

    InteropCase(Run run) {
        this.run = run;
    }

    void runOn(InteropClient client) throws Exception {
        run.run(client);
    }

    private interface Run {
        void run(InteropClient client) throws Exception;
    }
}
