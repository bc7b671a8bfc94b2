package io.millrace.proxy.cli.demo;

import java.io.IOException;
import java.net.InetSocketAddress;

/** A server of a zone that can be stopped and started again on the same port. */
sealed interface SampleServer permits WebServer, EchoServer {

    InetSocketAddress address();

    /** Begins to listen. Errors: an exception that names the port when it is taken. */
    void start() throws IOException;

    /** Stops listening and cuts the connections it has, as a machine that loses power would. */
    void stop();

    /** Delays HTTP responses, except to health checks, or ends that. */
    default void slow(boolean on) {}
}
