package io.millrace.proxy.lab.site;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.lab.acme.Pebble;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.MalformedMessage;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** A user's connection, for one request at a time. It never retries. */
abstract class Connection implements Closeable {
    /** Header names are in lower case. */
    record Response(int status, Map<String, String> headers, String body) {}

    /** A failure with its result. Any other exception counts as {@link Call.Result#BROKEN}. */
    static final class Failure extends IOException {
        private static final long serialVersionUID = 1;

        final Call.Result result;

        Failure(Call.Result result, String detail) {
            super(detail);
            this.result = result;
        }
    }

    int completed;

    /** Sends a GET, or a POST if there is an upload. {@code headers} are pairs of a name and a value. */
    abstract Response exchange(String path, String upload, String... headers) throws IOException;

    /** Whether the node has asked the client to reconnect. */
    abstract boolean closing();

    static Connection open(Pebble ca, String address, String protocol) throws Failure, GeneralSecurityException {
        try {
            return switch (protocol) {
                case "tcp" -> new Http1(new Socket(address, SiteConfig.RELAY_PORT));
                case "h3" -> new Http3(Http3Client.connect(new InetSocketAddress(address, 443), SiteConfig.HOST, null));
                case "h2" -> new Http2(ca.connect(address, SiteConfig.HOST, List.of(protocol)));
                default -> new Http1(ca.connect(address, SiteConfig.HOST, List.of(protocol)));
            };
        } catch (IOException e) {
            boolean refused = e instanceof ConnectException || protocol.equals("h3");
            throw new Failure(refused ? Call.Result.REFUSED : Call.Result.DROPPED, e.toString());
        }
    }

    private static String method(String upload) {
        return upload.isEmpty() ? "GET" : "POST";
    }

    private static String[] pairs(String path, String upload, String... headers) {
        return Stream.concat(
                        Stream.of(
                                ":method",
                                method(upload),
                                ":scheme",
                                "https",
                                ":authority",
                                SiteConfig.HOST,
                                ":path",
                                path),
                        Stream.of(headers))
                .toArray(String[]::new);
    }

    IOException beforeResponse(IOException cause) {
        if (cause instanceof SocketTimeoutException || cause instanceof MalformedMessage) {
            return cause;
        }
        return new Failure(completed > 0 ? Call.Result.RETRYABLE : Call.Result.DROPPED, cause.toString());
    }

    private static final class Http1 extends Connection {
        private final RawClient client;
        private boolean closing;

        Http1(Socket socket) throws IOException {
            socket.setSoTimeout(RawClient.READ_MILLIS);
            client = RawClient.over(socket);
        }

        @Override
        Response exchange(String path, String upload, String... headers) throws IOException {
            StringBuilder request =
                    new StringBuilder(method(upload) + " " + path + " HTTP/1.1\r\nHost: " + SiteConfig.HOST + "\r\n");
            for (int i = 0; i < headers.length; i += 2) {
                request.append(headers[i] + ": " + headers[i + 1] + "\r\n");
            }
            if (!upload.isEmpty()) {
                request.append("Content-Length: " + upload.length() + "\r\n");
            }
            WireResponse.Head head;
            try {
                head = client.send(request + "\r\n" + upload).reader().responseHead();
            } catch (IOException e) {
                throw beforeResponse(e);
            }
            WireResponse response = client.reader().finish(head, method(upload));
            closing = response.closes();
            Map<String, String> received = new HashMap<>();
            head.fields().lines().forEach(line -> received.put(line.name().toLowerCase(Locale.ROOT), line.value()));
            return new Response(response.status(), received, response.text());
        }

        @Override
        boolean closing() {
            return closing;
        }

        @Override
        public void close() throws IOException {
            client.close();
        }
    }

    private static final class Http2 extends Connection {
        private static final int PING_ACK = 1;

        private final Http2Client client;
        private boolean closing;

        Http2(Socket socket) throws IOException {
            socket.setSoTimeout(RawClient.READ_MILLIS);
            client = Http2Client.over(socket).frame(Http2Client.WINDOW_UPDATE, 0, 1 << 24);
        }

        @Override
        Response exchange(String path, String upload, String... headers) throws IOException {
            int stream = 2 * completed + 1;
            Http2Client.Frame frame;
            try {
                client.headers(stream, upload.isEmpty(), pairs(path, upload, headers));
                if (!upload.isEmpty()) {
                    client.data(stream, true, upload);
                }
                frame = next(stream);
            } catch (IOException e) {
                throw e instanceof Failure ? e : beforeResponse(e);
            }
            Map<String, String> received = client.fields(frame);
            StringBuilder body = new StringBuilder();
            while (!frame.endsStream()) {
                frame = next(stream);
                body.append(new String(frame.payload(), ISO_8859_1));
            }
            return new Response(Integer.parseInt(received.get(":status")), received, body.toString());
        }

        private Http2Client.Frame next(int stream) throws IOException {
            while (true) {
                Http2Client.Frame frame = client.next();
                if (frame.type() == Http2Client.PING && frame.flags() != PING_ACK) {
                    client.frame(Http2Client.PING, PING_ACK, 0, frame.payload());
                } else if (frame.type() == Http2Client.GOAWAY) {
                    closing = true;
                    if (frame.lastStream() < stream) {
                        throw new Failure(Call.Result.RETRYABLE, "GOAWAY");
                    }
                } else if (frame.stream() == stream && frame.type() == Http2Client.RST_STREAM) {
                    throw new Failure(Call.Result.BROKEN, "RST_STREAM " + frame.code());
                } else if (frame.stream() == stream && frame.type() != Http2Client.WINDOW_UPDATE) {
                    return frame;
                }
            }
        }

        @Override
        boolean closing() {
            return closing;
        }

        @Override
        public void close() throws IOException {
            client.close();
        }
    }

    private static final class Http3 extends Connection {
        private final Http3Client client;

        Http3(Http3Client client) {
            this.client = client;
        }

        @Override
        Response exchange(String path, String upload, String... headers) throws IOException {
            try {
                Http3Client.Call stream = client.open().headers(pairs(path, upload, headers));
                if (!stream.sent() && closing()) {
                    throw new Failure(Call.Result.RETRYABLE, "GOAWAY");
                }
                if (!upload.isEmpty()) {
                    stream.data(upload);
                }
                Http3Client.Reply reply = stream.end().reply();
                if (reply.resetCode() != -1 || reply.status() == null) {
                    throw new IOException("RESET_STREAM " + reply.resetCode());
                }
                return new Response(Integer.parseInt(reply.status()), reply.headers(), reply.body());
            } catch (IOException e) {
                boolean excluded = client.goAways.stream().anyMatch(first -> first <= 4L * completed);
                throw excluded ? new Failure(Call.Result.RETRYABLE, "GOAWAY") : e;
            }
        }

        @Override
        boolean closing() {
            return !client.goAways.isEmpty();
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
