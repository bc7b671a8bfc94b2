package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.ResponseHead;
import org.jspecify.annotations.NullMarked;

/** The server's end of a request stream. */
@NullMarked
public interface ResponseStream extends FramedStream {
    /** Sends an interim or final head with this status, without its dropped headers. */
    void sendHead(int status, ResponseHead head);
}
