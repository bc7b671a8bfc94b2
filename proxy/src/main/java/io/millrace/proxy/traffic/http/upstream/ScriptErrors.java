package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.net.loop.LogBudget;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The start of what a FastCGI server writes to STDERR for one request. Threading: the connection's worker. */
@NullMarked
final class ScriptErrors {

    static final int MAX_BYTES = 2048;

    private static final Logger LOG = LoggerFactory.getLogger(ScriptErrors.class);
    private static final LogBudget BUDGET = new LogBudget();

    private final byte[] text = new byte[MAX_BYTES];
    private long length;

    void append(ByteBuf in, int bytes) {
        if (length < MAX_BYTES) {
            in.readBytes(text, (int) length, (int) Math.min(bytes, MAX_BYTES - length));
        }
        length += bytes;
    }

    /** Writes one line. The text may quote a client, so control characters are escaped. */
    void log(Endpoint endpoint, long nowNanos) {
        if (BUDGET.tryTake(nowNanos)) {
            String start = new String(text, 0, (int) Math.min(length, MAX_BYTES), StandardCharsets.UTF_8);
            String rest = length > MAX_BYTES ? " (and " + (length - MAX_BYTES) + " more bytes)" : "";
            LOG.warn("endpoint {}: FastCGI stderr: {}{}", endpoint, Refused.printable(start.strip()), rest);
        }
    }
}
