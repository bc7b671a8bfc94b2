package io.millrace.proxy.traffic.guard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Texts that a path has in order, with any text between them. Immutable; a comparison allocates nothing. */
@NullMarked
final class Glob {
    private final byte[][] pieces;
    private final boolean ignoreCase;

    /** The path starts with the first piece and ends with the last. Each character is one byte. */
    Glob(List<String> pieces, boolean ignoreCase) {
        this.pieces = pieces.stream().map(piece -> piece.getBytes(ISO_8859_1)).toArray(byte[][]::new);
        this.ignoreCase = ignoreCase;
    }

    boolean matches(byte[] path, int start, int end) {
        byte[] first = pieces[0];
        byte[] last = pieces[pieces.length - 1];
        if (pieces.length == 1) {
            return end - start == first.length && isAt(first, path, start);
        }
        int at = start + first.length;
        int stop = end - last.length;
        if (at > stop || !isAt(first, path, start) || !isAt(last, path, stop)) {
            return false;
        }
        for (int i = 1; i < pieces.length - 1 && at <= stop; i++) {
            while (at + pieces[i].length <= stop && !isAt(pieces[i], path, at)) {
                at++;
            }
            at += pieces[i].length;
        }
        return at <= stop;
    }

    /** The whole segments with which every match starts, in lower case and without a final slash. */
    String stem() {
        byte[] lower = new byte[pieces[0].length];
        for (int i = 0; i < lower.length; i++) {
            lower[i] = (byte) lowerCase(pieces[0][i]);
        }
        String first = new String(lower, ISO_8859_1);
        return pieces.length == 1 && !first.endsWith("/")
                ? first
                : first.substring(0, Math.max(0, first.lastIndexOf('/')));
    }

    private boolean isAt(byte[] piece, byte[] path, int at) {
        for (int i = 0; i < piece.length; i++) {
            if (piece[i] != path[at + i] && !(ignoreCase && lowerCase(piece[i]) == lowerCase(path[at + i]))) {
                return false;
            }
        }
        return true;
    }

    private static int lowerCase(int octet) {
        return octet >= 'A' && octet <= 'Z' ? octet | 0x20 : octet;
    }
}
