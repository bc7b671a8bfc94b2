package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.traffic.h2.StreamPeer.State;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Every state of a stream with every frame a client can send on it, against a table made from RFC 9113 alone: sections 5.1 (states), 5.1.1
 * (numbers), 5.3.1, 6.1 to 6.10 (each frame) and 5.5 (unknown frames).
 */
class StreamStatesTest {

    /*
     * What the table says of a cell:
     *   -        taken without an answer, and told to nobody
     *   ack      answered, as the connection wants it
     *   data, fields, .end   told to the stream, with the end of the client's side
     *   told     the client's reset is told to the stream
     *   s:CODE   error of the stream; c:CODE error of the connection
     *
     * Where the RFC leaves a choice:
     *   frames on a stream that this side reset are dropped, since the client may not know (5.1); on one that the client reset they are an
     *   error of the stream; on one that both sides finished an error of the connection (5.1, STREAM_CLOSED);
     *   an error of a stream that is idle is one of the connection, as nothing could be reset (RST_STREAM on idle is forbidden, 6.4);
     *   HEADERS on a number that was passed over are PROTOCOL_ERROR (5.1.1).
     */
    private static final String TABLE = """
            frame              | idle                | open                 | clientEnded          | serverEnded          | complete             | resetByClient        | resetByServer        | passedOver           | ofServer             | connection
            DATA               | c:PROTOCOL_ERROR    | data                 | s:STREAM_CLOSED      | data                 | c:STREAM_CLOSED      | s:STREAM_CLOSED      | -                    | c:STREAM_CLOSED      | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            DATA_END           | c:PROTOCOL_ERROR    | data.end             | s:STREAM_CLOSED      | data.end             | c:STREAM_CLOSED      | s:STREAM_CLOSED      | -                    | c:STREAM_CLOSED      | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            HEADERS            | fields              | fields               | s:STREAM_CLOSED      | fields               | c:STREAM_CLOSED      | s:STREAM_CLOSED      | -                    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            HEADERS_END        | fields.end          | fields.end           | s:STREAM_CLOSED      | fields.end           | c:STREAM_CLOSED      | s:STREAM_CLOSED      | -                    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            HEADERS_SELF       | s:PROTOCOL_ERROR    | s:PROTOCOL_ERROR     | s:STREAM_CLOSED      | s:PROTOCOL_ERROR     | c:STREAM_CLOSED      | s:STREAM_CLOSED      | -                    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            HEADERS_SHORT      | c:FRAME_SIZE_ERROR  | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:PROTOCOL_ERROR
            HEADERS_PADDED     | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            PRIORITY           | -                   | -                    | -                    | -                    | -                    | -                    | -                    | -                    | -                    | c:PROTOCOL_ERROR
            PRIORITY_SELF      | c:PROTOCOL_ERROR    | s:PROTOCOL_ERROR     | s:PROTOCOL_ERROR     | s:PROTOCOL_ERROR     | s:PROTOCOL_ERROR     | s:PROTOCOL_ERROR     | s:PROTOCOL_ERROR     | s:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            PRIORITY_SHORT     | c:FRAME_SIZE_ERROR  | s:FRAME_SIZE_ERROR   | s:FRAME_SIZE_ERROR   | s:FRAME_SIZE_ERROR   | s:FRAME_SIZE_ERROR   | s:FRAME_SIZE_ERROR   | s:FRAME_SIZE_ERROR   | s:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:PROTOCOL_ERROR
            RST_STREAM         | c:PROTOCOL_ERROR    | told                 | told                 | told                 | -                    | -                    | -                    | -                    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            RST_STREAM_SHORT   | c:FRAME_SIZE_ERROR  | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:PROTOCOL_ERROR
            SETTINGS           | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | ack
            SETTINGS_SHORT     | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:FRAME_SIZE_ERROR
            SETTINGS_FULL_ACK  | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:FRAME_SIZE_ERROR
            PUSH_PROMISE       | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            PING               | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | ack
            PING_SHORT         | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:FRAME_SIZE_ERROR
            GOAWAY             | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | -
            WINDOW_UPDATE      | c:PROTOCOL_ERROR    | -                    | -                    | -                    | -                    | -                    | -                    | -                    | c:PROTOCOL_ERROR     | -
            WINDOW_UPDATE_NONE | c:PROTOCOL_ERROR    | s:PROTOCOL_ERROR     | s:PROTOCOL_ERROR     | s:PROTOCOL_ERROR     | -                    | -                    | -                    | -                    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            WINDOW_UPDATE_MOST | c:PROTOCOL_ERROR    | s:FLOW_CONTROL_ERROR | s:FLOW_CONTROL_ERROR | s:FLOW_CONTROL_ERROR | -                    | -                    | -                    | -                    | c:PROTOCOL_ERROR     | c:FLOW_CONTROL_ERROR
            WINDOW_UPDATE_LONG | c:FRAME_SIZE_ERROR  | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR   | c:FRAME_SIZE_ERROR
            CONTINUATION       | c:PROTOCOL_ERROR    | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR     | c:PROTOCOL_ERROR
            UNKNOWN            | -                   | -                    | -                    | -                    | -                    | -                    | -                    | -                    | -                    | -
            """;

    @AutoClose
    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);

    @Test
    void everyFrameInEveryStateIsTakenOrRefusedAsTheRfcSays() throws Exception {
        List<String> wrong = new ArrayList<>();
        Map<String, List<String>> table = table();
        List<String> states = table.remove("frame");
        assertThat(states)
                .isEqualTo(Arrays.stream(State.values()).map(State::toString).toList());
        assertThat(table.keySet()).isEqualTo(frames(1).keySet());
        for (State state : State.values()) {
            for (String frame : table.keySet()) {
                String expected = table.get(frame).get(state.ordinal());
                String seen = seen(state, frame);
                if (!seen.equals(expected)) {
                    wrong.add(frame + " on " + state + ": " + seen + " (expected: " + expected + ")");
                }
            }
        }
        assertThat(wrong).isEmpty();
    }

    private String seen(State state, String frame) throws Exception {
        return workers.all()
                .get(0)
                .loop()
                .submit(() -> {
                    try (StreamPeer peer = new StreamPeer(workers.all().get(0), state)) {
                        return peer.answerTo(frames(peer.streamId()).get(frame));
                    }
                })
                .get();
    }

    private static Map<String, List<String>> table() {
        Map<String, List<String>> rows = new LinkedHashMap<>();
        for (String line : TABLE.lines().toList()) {
            List<String> cells =
                    Arrays.stream(line.split("\\|")).map(String::strip).toList();
            rows.put(cells.get(0), cells.subList(1, cells.size()));
        }
        return rows;
    }

    private static Map<String, byte[]> frames(int stream) {
        byte[] block = Http2Client.block("x", "y");
        byte low = (byte) stream;
        Map<String, byte[]> frames = new LinkedHashMap<>();
        frames.put("DATA", Http2Client.bytes(FrameType.DATA, 0, stream, low));
        frames.put("DATA_END", Http2Client.bytes(FrameType.DATA, FrameType.FLAG_END_STREAM, stream, low));
        frames.put("HEADERS", Http2Client.bytes(FrameType.HEADERS, FrameType.FLAG_END_HEADERS, stream, block));
        frames.put(
                "HEADERS_END",
                Http2Client.bytes(
                        FrameType.HEADERS, FrameType.FLAG_END_HEADERS | FrameType.FLAG_END_STREAM, stream, block));
        frames.put("HEADERS_SELF", withPriority(stream, 0, 0, 0, low, 0));
        frames.put("HEADERS_SHORT", withPriority(stream, 0, 0, 0, 0));
        frames.put(
                "HEADERS_PADDED",
                Http2Client.bytes(
                        FrameType.HEADERS, FrameType.FLAG_END_HEADERS | FrameType.FLAG_PADDED, stream, (byte) 1));
        frames.put("PRIORITY", Http2Client.bytes(FrameType.PRIORITY, 0, stream, new byte[5]));
        frames.put("PRIORITY_SELF", Http2Client.bytes(FrameType.PRIORITY, 0, stream, bytes(0, 0, 0, low, 0)));
        frames.put("PRIORITY_SHORT", Http2Client.bytes(FrameType.PRIORITY, 0, stream, new byte[4]));
        frames.put("RST_STREAM", Http2Client.bytes(FrameType.RST_STREAM, 0, stream, new byte[4]));
        frames.put("RST_STREAM_SHORT", Http2Client.bytes(FrameType.RST_STREAM, 0, stream, new byte[3]));
        frames.put("SETTINGS", Http2Client.bytes(FrameType.SETTINGS, 0, stream, new byte[0]));
        frames.put("SETTINGS_SHORT", Http2Client.bytes(FrameType.SETTINGS, 0, stream, new byte[5]));
        frames.put("SETTINGS_FULL_ACK", Http2Client.bytes(FrameType.SETTINGS, FrameType.FLAG_ACK, stream, new byte[6]));
        frames.put(
                "PUSH_PROMISE",
                Http2Client.bytes(FrameType.PUSH_PROMISE, FrameType.FLAG_END_HEADERS, stream, bytes(0, 0, 0, 2)));
        frames.put("PING", Http2Client.bytes(FrameType.PING, 0, stream, new byte[8]));
        frames.put("PING_SHORT", Http2Client.bytes(FrameType.PING, 0, stream, new byte[7]));
        frames.put("GOAWAY", Http2Client.bytes(FrameType.GOAWAY, 0, stream, new byte[8]));
        frames.put("WINDOW_UPDATE", Http2Client.bytes(FrameType.WINDOW_UPDATE, 0, stream, bytes(0, 0, 0, 1)));
        frames.put("WINDOW_UPDATE_NONE", Http2Client.bytes(FrameType.WINDOW_UPDATE, 0, stream, new byte[4]));
        frames.put(
                "WINDOW_UPDATE_MOST", Http2Client.bytes(FrameType.WINDOW_UPDATE, 0, stream, bytes(127, 255, 255, 255)));
        frames.put("WINDOW_UPDATE_LONG", Http2Client.bytes(FrameType.WINDOW_UPDATE, 0, stream, new byte[5]));
        frames.put(
                "CONTINUATION", Http2Client.bytes(FrameType.CONTINUATION, FrameType.FLAG_END_HEADERS, stream, block));
        frames.put("UNKNOWN", Http2Client.bytes(0x77, 0xff, stream, low));
        return frames;
    }

    private static byte[] withPriority(int stream, int... priority) {
        return Http2Client.bytes(
                FrameType.HEADERS, FrameType.FLAG_END_HEADERS | FrameType.FLAG_PRIORITY, stream, bytes(priority));
    }

    private static byte[] bytes(int... values) {
        byte[] bytes = new byte[values.length];
        for (int i = 0; i < values.length; i++) {
            bytes[i] = (byte) values[i];
        }
        return bytes;
    }
}
