package io.millrace.bench.compare;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** How long it takes from the start of the command until the first request is answered, with everything else on the machine at rest. */
record FirstByte(String name, String title) implements Study.OnFresh {
    private static final byte[] REQUEST = "GET / HTTP/1.1\r\nHost: bench\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final String GOOD = "HTTP/1.1 200";

    @Override
    public Door door() {
        return Door.HTTP;
    }

    @Override
    public List<Figure> figures() {
        return List.of(Figure.FIRST_BYTE_MILLIS);
    }

    @Override
    public Measured measure(Lab lab, Contender contender) {
        try (Server server = contender.start(lab, Door.Group.MINIMAL, lab.backendPort(), "")) {
            int port = server.port(Door.HTTP);
            double millis = server.millisUntil(() -> isAnswered(port), Duration.ofMillis(1));
            lab.noteReady(contender, server);
            return Measured.of(Map.of(Figure.FIRST_BYTE_MILLIS, millis));
        }
    }

    private static boolean isAnswered(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(Server.address(port), 1000);
            socket.setSoTimeout(1000);
            socket.getOutputStream().write(REQUEST);
            byte[] start = socket.getInputStream().readNBytes(GOOD.length());
            return GOOD.equals(new String(start, StandardCharsets.US_ASCII));
        } catch (IOException notYet) {
            return false;
        }
    }
}
