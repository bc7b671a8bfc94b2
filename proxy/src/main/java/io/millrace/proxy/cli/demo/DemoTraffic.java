package io.millrace.proxy.cli.demo;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A sample client that sends steady requests to the demo, so that the console and a drill have traffic to measure.
 *
 * <p>The demo's file can be edited to point at real servers. The client stops at the first response from one of them.
 */
@NullMarked
public final class DemoTraffic implements AutoCloseable {

    public static final int REQUESTS_PER_SECOND = 50;

    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1) / REQUESTS_PER_SECOND;
    private static final int TIMEOUT_MILLIS = 2_000;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(Loopback.daemon("client"));

    /** Requests do not wait for each other, so a slow zone does not lower the rate. Their timeouts limit their number. */
    private final ExecutorService senders = Executors.newVirtualThreadPerTaskExecutor();

    /** Starts sending to the HTTP listener on this loopback port. */
    public void start(int port) {
        URI target = URI.create("http://127.0.0.1:" + port + "/sample-traffic");
        // A fixed rate would run all missed turns at once after a pause. That burst would be the peak demand for a day.
        var unused = thread.scheduleWithFixedDelay(
                () -> senders.execute(() -> sendOrStop(target)), 0, INTERVAL_NANOS, TimeUnit.NANOSECONDS);
    }

    private void sendOrStop(URI target) {
        if (!send(target)) {
            close();
        }
    }

    /** Returns false if the response came from something other than a sample server or an outage. */
    private static boolean send(URI target) {
        try {
            HttpURLConnection request = (HttpURLConnection) target.toURL().openConnection(Proxy.NO_PROXY);
            request.setInstanceFollowRedirects(false);
            request.setConnectTimeout(TIMEOUT_MILLIS);
            request.setReadTimeout(TIMEOUT_MILLIS);
            int status = request.getResponseCode();
            try (InputStream body = status < 400 ? request.getInputStream() : request.getErrorStream()) {
                if (body != null) {
                    body.transferTo(OutputStream.nullOutputStream());
                }
            }
            String server = request.getHeaderField("X-Served-By");
            return status >= 500 || (server != null && server.startsWith("zone-"));
        } catch (IOException listenerIsDown) {
            return true;
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        senders.shutdownNow();
    }
}
