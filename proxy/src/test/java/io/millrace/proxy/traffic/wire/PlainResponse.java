package io.millrace.proxy.traffic.wire;

/** A response head read slowly and plainly. */
final class PlainResponse extends PlainHead {
    private String status = "";
    private String reason = "";
    private boolean bareLineFeeds;

    PlainResponse(String received, HeadRules rules) {
        super(received, rules);
    }

    @Override
    void startLine() throws Wrong, Early {
        version(" ");
        expect(" ", 400);
        status = digit();
        if (!status.matches("[1-9]")) {
            at--;
            throw new Wrong(400);
        }
        status += digit() + digit();
        if (!atLineEnd()) {
            expect(" ", 400);
        }
        reason = line();
    }

    @Override
    boolean atLineEnd() throws Early {
        return super.atLineEnd() || next().equals("\n");
    }

    @Override
    void endLine() throws Wrong, Early {
        if (next().equals("\n")) {
            bareLineFeeds = true;
            at++;
        } else {
            super.endLine();
        }
    }

    @Override
    void judgeOthers() {}

    @Override
    boolean forwardedEndToEnd(Field field) {
        return !field.is("Content-Length") || !status.matches("1..|204");
    }

    @Override
    void describe(StringBuilder outcome) {
        boolean bodiless = status.matches("1..|204|304");
        String framed = chunked ? "CHUNKED" : contentLength.equals("-1") ? "UNTIL_CLOSE" : "LENGTH";
        HeadText.line(outcome, "status", status);
        HeadText.line(outcome, "reason", reason);
        HeadText.line(outcome, "minor", minor);
        HeadText.line(outcome, "framing", bodiless ? "NONE" : framed);
        HeadText.line(outcome, "framing for HEAD", "NONE");
        HeadText.line(outcome, "length", contentLength);
        boolean bodyMayFollow = status.equals("204") && (chunked || !contentLength.matches("-1|0"));
        HeadText.line(outcome, "kept", persistent() && !bareLineFeeds && !bodyMayFollow);
    }
}
