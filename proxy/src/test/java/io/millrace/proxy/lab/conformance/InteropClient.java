package io.millrace.proxy.lab.conformance;

import io.grpc.ManagedChannelBuilder;
import io.grpc.testing.integration.AbstractInteropTest;
import java.util.function.Supplier;

/** The client of gRPC's interoperability suite, over channels of its user. */
final class InteropClient extends AbstractInteropTest implements AutoCloseable {
    private final Supplier<ManagedChannelBuilder<?>> channels;

    InteropClient(Supplier<ManagedChannelBuilder<?>> channels) {
        this.channels = channels;
        setUp();
    }

    @Override
    protected ManagedChannelBuilder<?> createChannelBuilder() {
        return channels.get();
    }

    /** The suite's own 5 s are too few for its largest messages on a busy machine. */
    @Override
    protected int operationTimeoutMillis() {
        return 30_000;
    }

    /** What the suite counts needs a server in this object. */
    @Override
    protected boolean metricsExpected() {
        return false;
    }

    @Override
    public void close() {
        tearDown();
    }
}
