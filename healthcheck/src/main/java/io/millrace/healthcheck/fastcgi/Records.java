package io.millrace.healthcheck.fastcgi;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** The header of a record. Spec: FastCGI 1.0, sections 3.3 and 8. */
@NullMarked
public final class Records {

    public static final int HEADER_BYTES = 8;
    public static final int MAX_CONTENT_BYTES = 0xffff;

    static final int VERSION = 1;
    static final int REQUEST_ID = 1;

    static final int BEGIN_REQUEST = 1;
    static final int END_REQUEST = 3;
    static final int PARAMS = 4;
    static final int STDIN = 5;
    static final int STDOUT = 6;
    static final int STDERR = 7;

    private Records() {}

    /** Announces the next {@code bytes} of the request's body; 0 ends it. */
    public static void writeStdin(ByteBuf out, int bytes) {
        writeHeader(out, STDIN, bytes);
    }

    static void writeHeader(ByteBuf out, int type, int contentBytes) {
        out.writeInt(VERSION << 24 | type << 16 | REQUEST_ID).writeInt(contentBytes << 16);
    }
}
