package io.millrace.proxy.testing.tunnel;

import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http2Client.Frame;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;

/**
 * A tunnel within a stream, by extended CONNECT.
 *
 * <p>It keeps to the windows of the peer, and opens its own as soon as something has come. Frames of other streams are dropped.
 */
public final class Http2TunnelClient implements TunnelClient {
    private static final int SETTING_WINDOW = 4;
    private static final int DEFAULT_WINDOW = 65_535;
    private static final int MAX_FRAME = 16_384;

    private final Http2Client client;
    private final int stream;
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private int read;
    private int status;
    private int streamWindow = DEFAULT_WINDOW;
    private int initialWindow = DEFAULT_WINDOW;
    private int connectionWindow = DEFAULT_WINDOW;
    private Ending ending;

    /** Asks for the tunnel on the first stream of a connection. Ownership: of the connection. */
    public Http2TunnelClient(Http2Client client) throws IOException {
        this.client = client;
        this.stream = 1;
        client.headers(stream, false, opening());
    }

    /** The fields that ask for one. */
    public static String[] opening() {
        String[] path = Http2Client.request("CONNECT", "/chat", ":protocol", "websocket");
        String[] more = Arrays.copyOf(path, path.length + 2);
        more[path.length] = "sec-websocket-version";
        more[path.length + 1] = "13";
        return more;
    }

    @Override
    public boolean agreed() throws IOException {
        while (status == 0 && ending == null) {
            take();
        }
        if (status != 200) {
            ending();
        }
        return status == 200;
    }

    @Override
    public int status() {
        return status;
    }

    /** Takes the next frame. */
    private void take() throws IOException {
        Frame frame = client.next();
        ByteBuffer payload = ByteBuffer.wrap(frame.payload());
        switch (frame.type()) {
            case Http2Client.SETTINGS -> takeSettings(payload);
            case Http2Client.WINDOW_UPDATE -> {
                int more = payload.getInt();
                if (frame.stream() == 0) {
                    connectionWindow += more;
                } else if (frame.stream() == stream) {
                    streamWindow += more;
                }
            }
            case Http2Client.HEADERS -> takeFields(frame, client.fields(frame));
            case Http2Client.DATA -> takeData(frame);
            case Http2Client.RST_STREAM -> {
                if (frame.stream() == stream && ending == null) {
                    ending = Ending.RESET;
                }
            }
            default -> {}
        }
        if (frame.stream() == stream && frame.endsStream()) {
            ending = Ending.FIN;
        }
    }

    private void takeSettings(ByteBuffer payload) {
        while (payload.remaining() >= 6) {
            int id = payload.getShort();
            int value = payload.getInt();
            if (id == SETTING_WINDOW) {
                streamWindow += value - initialWindow;
                initialWindow = value;
            }
        }
    }

    private void takeFields(Frame frame, Map<String, String> fields) {
        if (frame.stream() == stream && fields.containsKey(":status")) {
            status = Integer.parseInt(fields.get(":status"));
        }
    }

    private void takeData(Frame frame) throws IOException {
        if (frame.payload().length == 0) {
            return;
        }
        client.frame(Http2Client.WINDOW_UPDATE, 0, frame.payload().length);
        if (frame.stream() == stream) {
            received.writeBytes(frame.payload());
            if (!frame.endsStream()) {
                client.frame(Http2Client.WINDOW_UPDATE, stream, frame.payload().length);
            }
        }
    }

    @Override
    public void send(byte[] bytes) throws IOException {
        int at = 0;
        while (at < bytes.length) {
            int most = Math.min(Math.min(bytes.length - at, MAX_FRAME), Math.min(streamWindow, connectionWindow));
            if (most <= 0) {
                take();
                continue;
            }
            client.frame(Http2Client.DATA, 0, stream, Arrays.copyOfRange(bytes, at, at + most));
            streamWindow -= most;
            connectionWindow -= most;
            at += most;
        }
    }

    /** Errors: {@link EOFException} when the stream ends before. */
    @Override
    public byte[] exactly(int length) throws IOException {
        while (received.size() - read < length) {
            if (ending != null) {
                throw new EOFException("stream ended with " + ending + " after " + received.size() + " bytes");
            }
            take();
        }
        read += length;
        return Arrays.copyOfRange(received.toByteArray(), read - length, read);
    }

    @Override
    public byte[] echo(byte[] bytes) throws IOException {
        send(bytes);
        return exactly(bytes.length);
    }

    @Override
    public void endOutput() throws IOException {
        client.data(stream, true, "");
    }

    @Override
    public void reset() throws IOException {
        client.frame(Http2Client.RST_STREAM, stream, Http2Client.CANCEL);
    }

    @Override
    public Ending ending() throws IOException {
        try {
            while (ending == null) {
                take();
            }
            return ending;
        } catch (SocketException | EOFException connectionEnded) {
            return Ending.RESET;
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
