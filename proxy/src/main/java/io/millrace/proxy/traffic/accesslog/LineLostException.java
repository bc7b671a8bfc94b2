package io.millrace.proxy.traffic.accesslog;

import java.io.IOException;

/** A failure that has cost a line, told in the words of its cause. */
final class LineLostException extends IOException {

    LineLostException(IOException cause) {
        super(cause);
    }

    @Override
    public String toString() {
        return getCause().toString();
    }
}
