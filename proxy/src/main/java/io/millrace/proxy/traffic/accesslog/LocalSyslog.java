package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.config.value.LogTarget;
import io.millrace.proxy.net.socket.UnixSender;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.time.Clock;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The syslog daemon of this machine, on a Unix socket. Lines wait while it is missing or reads nothing.
 *
 * <p>Threading: as of {@link Destination}. Limits: a message is cut at {@value Syslog#MAX_DATAGRAM_BYTES} bytes. Spec:
 * the format of syslog(3), with local time and no host name. journald and BusyBox do not parse RFC 5424.
 */
@NullMarked
final class LocalSyslog implements Destination {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("MMM ppd HH:mm:ss", Locale.US);
    private static final String TAG = " millrace[" + ProcessHandle.current().pid() + "]: ";

    private final LogTarget.ToLocalSyslog target;
    private final Clock clock;

    /** The message of the current line, with room for the line feed that ends it on a stream. */
    private final ByteBuffer message = ByteBuffer.allocateDirect(Syslog.MAX_DATAGRAM_BYTES + 1);

    private byte[] header = {};
    private long headerSecond = Long.MIN_VALUE;
    private volatile @Nullable UnixSender sender;
    private volatile boolean closed;

    LocalSyslog(LogTarget.ToLocalSyslog target, Clock clock) {
        this.target = target;
        this.clock = clock;
    }

    @Override
    public boolean ready(long nowNanos) throws IOException {
        connected();
        return true;
    }

    @Override
    public void write(ByteBuffer lines) throws IOException {
        while (lines.hasRemaining()) {
            if (message.position() == 0) {
                message.put(header());
            }
            int start = lines.position();
            int end = start;
            while (end < lines.limit() && lines.get(end) != '\n') {
                end++;
            }
            message.put(lines.slice(start, Math.min(end - start, message.remaining() - 1)));
            // The line feed is taken only after the send, so a failure leaves the line for the next call.
            if (lines.position(end).hasRemaining()) {
                send();
                message.clear();
                lines.get();
            }
        }
    }

    private byte[] header() {
        long second = TimeUnit.MILLISECONDS.toSeconds(clock.millis());
        if (second != headerSecond) {
            headerSecond = second;
            String time = TIME.format(clock.instant().atZone(clock.getZone()));
            header = LineFormat.ascii(target.facility().infoPriority() + time + TAG);
        }
        return header;
    }

    /** Only a send shows that the daemon has restarted, so the first failure is no error. */
    private void send() throws IOException {
        message.put(message.position(), (byte) '\n');
        try {
            sendOnce();
        } catch (IOException stale) {
            reopen();
            sendOnce();
        }
    }

    private void sendOnce() throws IOException {
        UnixSender current = connected();
        current.send(message, message.position() + (current.isStream() ? 1 : 0));
    }

    private UnixSender connected() throws IOException {
        UnixSender current = sender;
        if (current == null) {
            current = UnixSender.connect(target.path());
            sender = current;
        }
        if (closed) {
            current.close();
            throw new ClosedChannelException();
        }
        return current;
    }

    @Override
    public void reopen() {
        Closing.quietly(sender);
        sender = null;
    }

    @Override
    public void close() {
        closed = true;
        Closing.quietly(sender);
    }
}
