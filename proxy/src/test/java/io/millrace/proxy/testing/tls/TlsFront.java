package io.millrace.proxy.testing.tls;

import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * A server of the JDK that takes TLS off and hands on what is inside to a backend in clear text, each direction with its end:
 * makes any backend of these tests one that is spoken to over TLS.
 */
public final class TlsFront implements AutoCloseable {

    private final SSLContext context;
    private final InetSocketAddress behind;
    private final ServerSocket listening;
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private final AtomicInteger handshakes = new AtomicInteger();

    private TlsFront(SSLContext context, InetSocketAddress behind) throws IOException {
        this.context = context;
        this.behind = behind;
        this.listening = new ServerSocket(0, 64, InetAddress.getLoopbackAddress());
    }

    /** @param behind host and port of the backend */
    public static TlsFront start(X509Bundle certificate, String behind) throws GeneralSecurityException, IOException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(certificate.toKeyManagerFactory().getKeyManagers(), null, null);
        int colon = behind.lastIndexOf(':');
        String port = behind.substring(colon + 1);
        TlsFront front =
                new TlsFront(context, new InetSocketAddress(behind.substring(0, colon), Integer.parseInt(port)));
        front.run(front::acceptAll);
        return front;
    }

    public String address() {
        return "127.0.0.1:" + listening.getLocalPort();
    }

    /** How many were completed. */
    public int handshakes() {
        return handshakes.get();
    }

    private void run(Runnable task) {
        Thread thread = new Thread(task, "tls-front");
        thread.setDaemon(true);
        thread.start();
    }

    private void acceptAll() {
        try {
            while (true) {
                Socket accepted = kept(listening.accept());
                run(() -> serve(accepted));
            }
        } catch (IOException closed) {
            // The end of the test.
        }
    }

    private Socket kept(Socket socket) {
        sockets.add(socket);
        return socket;
    }

    private void serve(Socket accepted) {
        try {
            SSLSocket outside = (SSLSocket) context.getSocketFactory().createSocket(accepted, null, true);
            outside.startHandshake();
            handshakes.incrementAndGet();
            Socket inside = kept(new Socket(behind.getAddress(), behind.getPort()));
            run(() -> pump(inside, outside));
            pump(outside, inside);
        } catch (IOException refused) {
            close(accepted);
        }
    }

    private static void pump(Socket from, Socket to) {
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            byte[] bytes = new byte[16 * 1024];
            for (int got = in.read(bytes); got >= 0; got = in.read(bytes)) {
                out.write(bytes, 0, got);
            }
            to.shutdownOutput();
        } catch (IOException broken) {
            close(from);
            close(to);
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // It is gone, whatever it says.
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
        sockets.forEach(TlsFront::close);
    }
}
