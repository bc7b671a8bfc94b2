package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.config.policy.TextPart;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Texts of which one must be a given part of a path or value. Immutable; a comparison allocates nothing. */
@NullMarked
final class Texts {
    private final byte[][] texts;
    private final TextPart part;
    private final boolean ignoreCase;

    /** Each character of a text is one byte. Only ASCII letters have a case. */
    Texts(List<String> texts, TextPart part, boolean ignoreCase) {
        this.texts = texts.stream().map(text -> text.getBytes(ISO_8859_1)).toArray(byte[][]::new);
        this.part = part;
        this.ignoreCase = ignoreCase;
    }

    boolean matches(byte[] bytes, int start, int end) {
        for (byte[] text : texts) {
            int last = end - text.length;
            int from = part == TextPart.WHOLE || part == TextPart.END ? Math.max(start, last) : start;
            int to = part == TextPart.WHOLE || part == TextPart.START ? Math.min(start, last) : last;
            for (int at = from; at <= to; at++) {
                if (isAt(text, bytes, at)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** A whole value may be a secret, so its comparison takes the same time wherever it differs. */
    private boolean isAt(byte[] text, byte[] bytes, int at) {
        int difference = 0;
        for (int i = 0; i < text.length && (part == TextPart.WHOLE || difference == 0); i++) {
            difference |= ignoreCase ? lowerCase(text[i]) ^ lowerCase(bytes[at + i]) : text[i] ^ bytes[at + i];
        }
        return difference == 0;
    }

    static int lowerCase(int octet) {
        return octet >= 'A' && octet <= 'Z' ? octet | 0x20 : octet;
    }
}
