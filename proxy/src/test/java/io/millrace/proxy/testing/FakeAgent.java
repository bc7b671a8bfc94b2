package io.millrace.proxy.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The agent of an agent check. It sends its reply to each connection, and closes it. */
public final class FakeAgent implements AutoCloseable {

    private final ServerSocket server;
    private final Map<String, String> byRequest = new ConcurrentHashMap<>();
    private final AtomicInteger polls = new AtomicInteger();
    private volatile String reply = "\n";
    private volatile String lastClient = "";

    public FakeAgent() throws IOException {
        this(InetAddress.getLoopbackAddress(), 0);
    }

    public FakeAgent(InetAddress address, int port) throws IOException {
        server = new ServerSocket(port, 50, address);
        Thread.ofPlatform().daemon().name("fake-agent").start(this::serve);
    }

    public int port() {
        return server.getLocalPort();
    }

    public String lastClient() {
        return lastClient;
    }

    public FakeAgent reply(String text) {
        reply = text;
        return this;
    }

    /** From now on it reads a line first, and replies only to known ones. */
    public FakeAgent reply(String request, String text) {
        byRequest.put(request, text);
        return this;
    }

    /** Changes the reply, and waits until a client that polls one at a time has acted on it. */
    public void replyAndAwait(String text) {
        reply(text);
        int seen = polls.get() + 3;
        Await.until(Duration.ofSeconds(15), () -> "polls of the agent", () -> polls.get() >= seen);
    }

    private void serve() {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                lastClient = socket.getInetAddress().getHostAddress();
                String text = reply;
                if (!byRequest.isEmpty()) {
                    String line =
                            new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1)).readLine();
                    text = byRequest.getOrDefault(String.valueOf(line), "");
                }
                socket.getOutputStream().write(text.getBytes(ISO_8859_1));
                polls.incrementAndGet();
            } catch (IOException expected) {
                // The client has reset its connection, or the agent is closed.
            }
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
