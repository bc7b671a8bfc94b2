package io.millrace.proxy.config.value;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The facility of a syslog message. Spec: RFC 5424 section 6.2.1, whose numbers are the order of the constants. */
@NullMarked
public enum SyslogFacility {
    KERN,
    USER,
    MAIL,
    DAEMON,
    AUTH,
    SYSLOG,
    LPR,
    NEWS,
    UUCP,
    CRON,
    AUTHPRIV,
    FTP,
    NTP,
    AUDIT,
    ALERT,
    CRON2,
    LOCAL0,
    LOCAL1,
    LOCAL2,
    LOCAL3,
    LOCAL4,
    LOCAL5,
    LOCAL6,
    LOCAL7;

    private static final int SEVERITY_INFO = 6;

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The start of a message with the severity "info", such as {@code <134>}. */
    @SuppressWarnings("EnumOrdinal")
    public String infoPriority() {
        return "<" + (8 * ordinal() + SEVERITY_INFO) + ">";
    }
}
