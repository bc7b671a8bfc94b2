package io.millrace.proxy.behaviour.multiplexed;

import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;

/** A client of any version that sends and reads one request at a time, in steps. */
interface StepClient extends Closeable {
    String CUT = "(cut)";

    static StepClient connect(EachVersion version, InetSocketAddress node) throws IOException {
        return switch (version) {
            case HTTP_1 -> new Http1(node);
            case HTTP_2 -> new Http2(node);
            case HTTP_3 -> new Http3(node);
        };
    }

    /** Begins a request, and leaves it open. {@code headers} are pairs of a name and a value. */
    void head(String method, String path, String... headers) throws IOException;

    void data(String text) throws IOException;

    /** Completes a body of known length and ends the stream at once. A response could overtake a separate end. */
    void last(String text) throws IOException;

    /** {@code trailer} is empty, or a name and a value. */
    void end(String... trailer) throws IOException;

    /** Resets the stream, or in HTTP/1.1 the connection. */
    void cancel() throws IOException;

    /** Reads the next interim or final head. */
    String status() throws IOException;

    /** Reads the rest of the response, and returns its body or {@link #CUT}. */
    String body() throws IOException;

    /** Uses a connection for each request. A GET is never chunked. */
    final class Http1 implements StepClient {
        private final InetSocketAddress node;
        private Socket socket;
        private RawClient client;
        private boolean chunked;
        private WireResponse.Head response;

        Http1(InetSocketAddress node) {
            this.node = node;
        }

        @Override
        public void head(String method, String path, String... headers) throws IOException {
            close();
            socket = new Socket(node.getAddress(), node.getPort());
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(RawClient.READ_MILLIS);
            client = RawClient.over(socket);
            chunked = !method.equals("GET") && !List.of(headers).contains("content-length");
            client.send(method + " " + path + " HTTP/1.1\r\nhost: a\r\n"
                    + (chunked ? "transfer-encoding: chunked\r\n" : "") + section(headers));
        }

        private static String section(String... pairs) {
            return "%s: %s\r\n".repeat(pairs.length / 2).formatted((Object[]) pairs) + "\r\n";
        }

        @Override
        public void data(String text) throws IOException {
            client.send(chunked ? "%x\r\n%s\r\n".formatted(text.length(), text) : text);
        }

        @Override
        public void last(String text) throws IOException {
            data(text);
        }

        @Override
        public void end(String... trailer) throws IOException {
            if (chunked) {
                client.send("0\r\n" + section(trailer));
            }
        }

        @Override
        public void cancel() throws IOException {
            close();
        }

        @Override
        public String status() throws IOException {
            response = client.reader().responseHead();
            return Integer.toString(response.status());
        }

        @Override
        public String body() throws IOException {
            try {
                return client.reader().finish(response, "GET").text();
            } catch (SocketTimeoutException open) {
                throw open;
            } catch (IOException ended) {
                return CUT;
            }
        }

        @Override
        public void close() throws IOException {
            if (socket != null && !socket.isClosed()) {
                socket.setSoLinger(true, 0);
                socket.close();
            }
        }
    }

    final class Http2 implements StepClient {
        private final Http2Client client;
        private int stream = -1;

        Http2(InetSocketAddress node) throws IOException {
            client = Http2Client.connect(node);
        }

        @Override
        public void head(String method, String path, String... headers) throws IOException {
            stream += 2;
            client.headers(stream, false, Http2Client.request(method, path, headers));
        }

        @Override
        public void data(String text) throws IOException {
            client.data(stream, false, text);
        }

        @Override
        public void last(String text) throws IOException {
            client.data(stream, true, text);
        }

        @Override
        public void end(String... trailer) throws IOException {
            if (trailer.length == 0) {
                client.data(stream, true, "");
            } else {
                client.headers(stream, true, trailer);
            }
        }

        @Override
        public void cancel() throws IOException {
            client.frame(Http2Client.RST_STREAM, stream, Http2Client.CANCEL);
        }

        @Override
        public String status() throws IOException {
            return client.fields(client.next(Http2Client.HEADERS)).get(":status");
        }

        @Override
        public String body() throws IOException {
            Http2Client.Answer rest = client.answer(stream);
            return rest.resetCode() < 0 ? rest.body() : CUT;
        }

        @Override
        public void close() throws IOException {
            client.close();
        }
    }

    final class Http3 implements StepClient {
        private final Http3Client client;
        private Http3Client.Call call;

        Http3(InetSocketAddress node) throws IOException {
            client = Http3Client.connect(node);
        }

        @Override
        public void head(String method, String path, String... headers) throws IOException {
            call = client.start(method, path, headers);
        }

        @Override
        public void data(String text) {
            call.data(text);
        }

        @Override
        public void last(String text) {
            call.endWith(text);
        }

        @Override
        public void end(String... trailer) {
            (trailer.length == 0 ? call : call.headers(trailer)).end();
        }

        @Override
        public void cancel() {
            call.reset();
        }

        @Override
        public String status() throws IOException {
            return call.head().get(":status");
        }

        @Override
        public String body() throws IOException {
            Http3Client.Reply rest = call.reply();
            return rest.resetCode() < 0 ? rest.body() : CUT;
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
