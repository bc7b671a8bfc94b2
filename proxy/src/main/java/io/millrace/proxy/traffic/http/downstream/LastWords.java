package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.http.HttpDate;
import io.millrace.proxy.traffic.wire.ReasonPhrases;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/** Error responses on connections that have no exchange: a status and one line of text. */
public final class LastWords {

    /** For one line of text, and for an upload that is read to be dropped. */
    private static final int BUFFER_BYTES = 16 * 1024;

    private LastWords() {}

    /**
     * Answers a connection above the limits with 503 and closes it. Ownership: the socket, which has not begun.
     *
     * @param onEnd called once, when its descriptor is free again
     */
    public static void overloaded(Worker worker, TcpSocket socket, Runnable onEnd) {
        LingeringClose linger = new LingeringClose(worker, socket, false, onEnd);
        socket.handler(linger);
        socket.bound(BUFFER_BYTES);
        if (!socket.begin(false)) {
            onEnd.run();
            return;
        }
        ByteBuf answer = worker.allocator().directBuffer(256);
        answer.writeCharSequence(text(503, "too many connections"), StandardCharsets.US_ASCII);
        socket.write(answer, answer.readableBytes());
        answer.release();
        linger.begin();
    }

    /** An answer to what cannot be read on, after which the connection ends. */
    public static String badRequest(String text) {
        return text(400, text);
    }

    private static String text(int status, String text) {
        String body = status + " " + text + "\n";
        return "HTTP/1.1 " + status + " " + ReasonPhrases.of(status) + "\r\n"
                + "Content-Type: text/plain; charset=utf-8\r\n"
                + "Content-Length: " + body.length() + "\r\n"
                + "Date: " + HttpDate.now() + "\r\n"
                + "Connection: close\r\n"
                + "\r\n"
                + body;
    }
}
