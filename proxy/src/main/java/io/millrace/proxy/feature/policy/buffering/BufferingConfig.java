package io.millrace.proxy.feature.policy.buffering;

import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.control.report.Words;
import org.jspecify.annotations.NullMarked;

/** The policy {@code buffering}: how much of one body may be stored in each direction; 0 to stream. */
@NullMarked
record BufferingConfig(long requestBytes, long responseBytes) implements PolicyConfig {
    @Override
    public boolean isOff() {
        return requestBytes == 0 && responseBytes == 0;
    }

    @Override
    public String sample() {
        return requestBytes + responseBytes == 0 ? "" : "buffering: on";
    }

    @Override
    public String describe() {
        return isOff()
                ? "buffering: off"
                : "buffering: requests " + limit(requestBytes) + ", responses " + limit(responseBytes);
    }

    private static String limit(long bytes) {
        return bytes == 0 ? "off" : "up to " + Words.bytes(bytes);
    }
}
