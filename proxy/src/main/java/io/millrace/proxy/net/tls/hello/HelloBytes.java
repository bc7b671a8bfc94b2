package io.millrace.proxy.net.tls.hello;

import java.nio.charset.StandardCharsets;

/**
 * Bytes of a message that are read one field after the other.
 *
 * <p>What is missing reads as zero, and marks the whole message as malformed: asked once, at the end. A part that lacks something is at
 * its end then, so that no loop over it goes on.
 *
 * <p>Threading: one thread.
 */
final class HelloBytes {

    private final byte[] bytes;
    private final HelloBytes whole;
    private final int end;
    private int at;
    private boolean malformed;

    HelloBytes(byte[] bytes, int start, int end) {
        this.bytes = bytes;
        this.at = start;
        this.end = end;
        this.whole = this;
    }

    private HelloBytes(HelloBytes whole, int start, int end) {
        this.bytes = whole.bytes;
        this.at = start;
        this.end = end;
        this.whole = whole;
    }

    /** Whether anything was missing, or a requirement failed, in the whole message. */
    boolean malformed() {
        return whole.malformed;
    }

    int remaining() {
        return end - at;
    }

    void require(boolean sound) {
        if (!sound) {
            whole.malformed = true;
            at = end;
        }
    }

    HelloBytes requireSome() {
        require(remaining() > 0);
        return this;
    }

    void requireEnd() {
        require(remaining() == 0);
    }

    /** Passes over bytes; returns where they begin. */
    int skip(int count) {
        require(count <= remaining());
        int start = at;
        at += Math.min(count, remaining());
        return start;
    }

    int int8() {
        require(remaining() >= 1);
        return remaining() == 0 ? 0 : bytes[at++] & 0xff;
    }

    int int16() {
        int high = int8();
        return high << 8 | int8();
    }

    /** The part that begins with its length in one byte. */
    HelloBytes block8() {
        return block(int8());
    }

    /** The part that begins with its length in two bytes. */
    HelloBytes block16() {
        return block(int16());
    }

    private HelloBytes block(int count) {
        int start = skip(count);
        return new HelloBytes(whole, start, at);
    }

    /** What remains, as text in which each byte is one character. */
    String latin1() {
        return new String(bytes, at, remaining(), StandardCharsets.ISO_8859_1);
    }
}
