package io.millrace.proxy.traffic.wire;

import org.jspecify.annotations.NullMarked;

/** The state machine that checks the syntax of a {@link Head} and reports its headers to it. Threading: as for its head. */
@NullMarked
final class HeadParser {
    /*
     * Syntax is judged as the bytes arrive, meaning when the head is complete. The syntax machine:
     *
     *   START_LINE ──────────▶ LINE_START ──token──▶ NAME ──:──▶ BEFORE_VALUE ──▶ VALUE ──CR──▶ LINE_FEED
     *   (in the head)           │      ▲                                                          │
     *                           CR     └──────────────────────────LF──────────────────────────────┘
     *                           ▼
     *                     LAST_LINE_FEED ──LF──▶ judge: what the fields mean together
     *
     * A part may be left and resumed between any two bytes. While there are bytes, each part hands over to the next one by calling it, so that a whole line
     * costs one turn of the loop in `Head.advance`; `part` is written only where bytes or the line end.
     */

    private final Head head;
    private Part part = Part.START_LINE;

    HeadParser(Head head) {
        this.head = head;
    }

    void reset() {
        part = Part.START_LINE;
    }

    void onStartLineRead() {
        part = Part.LINE_START;
    }

    boolean isAtLineStart() {
        return part == Part.LINE_START;
    }

    /** Consumes bytes; returns the offset of the first one that is left. */
    int step(byte[] b, int from, int end) {
        return switch (part) {
            case START_LINE -> head.startLine(b, from, end);
            case LINE_START -> lineStart(b, plainLines(b, from, end), end);
            case NAME -> name(b, from, end);
            case BEFORE_VALUE -> beforeValue(b, from, end);
            case VALUE -> value(b, from, end);
            case LINE_FEED -> lineFeed(b, from);
            case LAST_LINE_FEED -> lastLineFeed(b, from);
        };
    }

    /**
     * Takes whole lines of the usual form: letters and hyphens, a colon and one space, printable ASCII, CRLF. Returns the offset, before
     * {@code end}, of the first line that it leaves to the state machine.
     */
    private int plainLines(byte[] b, int from, int end) {
        int start = from;
        while (head.fieldCount() < head.rules().maxFields()) {
            int colon = Octets.lettersEnd(b, start, end);
            int value = colon + 2;
            if (colon == start
                    || value >= end
                    || b[colon] != ':'
                    || b[colon + 1] != Octets.SP
                    || b[value] == Octets.SP) {
                break;
            }
            int cr = Octets.skipPrintable(b, value, end);
            if (cr + 2 >= end || b[cr] != Octets.CR || b[cr + 1] != Octets.LF || b[cr - 1] == Octets.SP) {
                break;
            }
            FieldName kind = FieldName.of(b, start, colon);
            head.addField(
                    start,
                    colon,
                    cr,
                    kind,
                    kind != FieldName.OTHER && kind.authenticates() && AuthSchemes.connectionBased(b, value, cr));
            start = cr + 2;
        }
        return start;
    }

    private int lineStart(byte[] b, int from, int end) {
        if (b[from] == Octets.CR) {
            return from + 1 < end ? lastLineFeed(b, from + 1) : pause(Part.LAST_LINE_FEED, end);
        }
        if (Octets.space(b[from])) {
            return head.refuseAt(from, Refusal.FOLDED_FIELD);
        }
        if (!Octets.token(b[from])) {
            return head.takeBareLineFeed(b[from])
                    ? lastLineFeed(b, from)
                    : head.refuseOctet(from, Refusal.BAD_FIELD_NAME);
        }
        if (head.fieldCount() == head.rules().maxFields()) {
            return head.refuseAt(from, Refusal.TOO_MANY_FIELDS);
        }
        head.beginField(from);
        return name(b, from, end);
    }

    private int name(byte[] b, int from, int end) {
        int p = Octets.lettersEnd(b, from, end);
        while (p < end && Octets.token(b[p])) {
            head.onNameOctet(b[p]);
            p++;
        }
        if (p == end) {
            return pause(Part.NAME, end);
        }
        if (b[p] != ':') {
            return head.refuseOctet(p, Refusal.BAD_FIELD_NAME);
        }
        head.endName(p, FieldName.of(b, head.nameStart(head.fieldCount()), p));
        return beforeValue(b, p + 1, end);
    }

    private int beforeValue(byte[] b, int from, int end) {
        int p = from;
        while (p < end && Octets.space(b[p])) {
            p++;
        }
        if (p == end) {
            return pause(Part.BEFORE_VALUE, end);
        }
        head.beginValue(p);
        return value(b, p, end);
    }

    private int value(byte[] b, int from, int end) {
        int p = Octets.fieldValueEnd(b, from, end);
        if (p == end) {
            return pause(Part.VALUE, end);
        }
        if (b[p] != Octets.CR && !head.takeBareLineFeed(b[p])) {
            return head.refuseOctet(p, Refusal.BAD_FIELD_VALUE);
        }
        head.endValue(b, p);
        if (b[p] == Octets.LF) {
            return lineFeed(b, p);
        }
        return p + 1 < end ? lineFeed(b, p + 1) : pause(Part.LINE_FEED, end);
    }

    private int lineFeed(byte[] b, int from) {
        if (b[from] != Octets.LF) {
            return head.refuseAt(from, Refusal.BARE_LINE_BREAK);
        }
        return pause(Part.LINE_START, from + 1);
    }

    /** Leaves the machine at an offset, to go on with a part there. */
    private int pause(Part next, int offset) {
        if (part != next) {
            part = next;
        }
        return offset;
    }

    private int lastLineFeed(byte[] b, int from) {
        if (b[from] != Octets.LF) {
            return head.refuseAt(from, Refusal.BARE_LINE_BREAK);
        }
        head.complete(from + 1);
        return from + 1;
    }

    /** The piece of the head that the next byte belongs to. */
    private enum Part {
        START_LINE,
        LINE_START,
        NAME,
        BEFORE_VALUE,
        VALUE,
        LINE_FEED,
        LAST_LINE_FEED
    }
}
