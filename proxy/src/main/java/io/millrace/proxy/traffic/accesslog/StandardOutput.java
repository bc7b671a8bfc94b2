package io.millrace.proxy.traffic.accesslog;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** The standard output or error of the process, which stays open. */
final class StandardOutput implements Destination {

    private final FileChannel out;

    StandardOutput(StandardStream stream) {
        this.out = new FileOutputStream(stream.descriptor()).getChannel();
    }

    @Override
    public void write(ByteBuffer lines) throws IOException {
        while (lines.hasRemaining()) {
            out.write(lines);
        }
    }

    @Override
    public void close() {
        // It belongs to the process.
    }
}
