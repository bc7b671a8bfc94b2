package io.millrace.proxy.feature.importer.core;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The steps of an SMTP health check. */
@NullMarked
public final class SmtpSteps {

    /** The last line of a positive reply. The lines before it have a hyphen after the code. */
    private static final String POSITIVE = "(?m)^2\\d\\d[ \\r]";

    private SmtpSteps() {}

    /** Awaits the greeting, takes the step that sends HELO or EHLO, and quits. */
    public static List<Mapping> around(Mapping hello) {
        return List.of(
                Mapping.of("expect-regex", POSITIVE),
                hello.put("expect-regex", POSITIVE),
                Mapping.of("send", "QUIT\r\n").put("expect-regex", POSITIVE));
    }
}
