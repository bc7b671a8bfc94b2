package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Variables;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** Where an access log goes: a file, {@code stdout}, or a syslog daemon by a {@code syslog+} URL. */
public final class LogTargetType implements ValueType<LogTarget> {
    private static final String SCHEME = "syslog+";
    private static final String SYSLOG_PORT = "514";
    private static final Pattern SYSLOG =
            Pattern.compile("syslog\\+(udp|tcp)://(\\[[0-9a-fA-F:.]+]|[A-Za-z0-9.-]+)(?::([0-9]{1,5}))?/?");
    private static final Pattern LOCAL_SYSLOG = Pattern.compile("syslog\\+unix://(/\\P{Cntrl}+)");
    private static final int MAX_SOCKET_PATH_BYTES = 107;
    private static final String EXPECTED =
            "the path of a file, stdout, syslog+unix:///PATH, syslog+udp://HOST:PORT or syslog+tcp://HOST:PORT";

    /** How other programs name a destination that is no file. */
    private static final Pattern NO_FILE =
            Pattern.compile("(?i)std(?:out|err)|syslog|journald?|/dev/log|(?:syslog|unix|udp|tcp):.*");

    private static final FileType FILE = new FileType();

    @Override
    public LogTarget read(Node node, String path, Reading reading) {
        String written = node instanceof ScalarNode scalar ? scalar.getValue() : "";
        Variables.Scope scope = written.contains("://") ? Variables.Scope.ANYWHERE : Variables.Scope.START;
        String text = written.isEmpty() ? "" : reading.expandOrNull((ScalarNode) node, scope, path);
        if (text == null) {
            return null;
        }
        if (text.equals("stdout")) {
            return new LogTarget.ToStandardOutput(reading.origin(Spot.of(node, path)));
        }
        if (text.startsWith(SCHEME) || text.contains("://")) {
            return syslogOrNull(text, written, Spot.of(node, path), reading);
        }
        if (NO_FILE.matcher(text).matches()) {
            reading.warn(
                    Spot.of(node, path),
                    Refused.quoted(written) + " is taken for the name of a file (expected: " + EXPECTED + ")");
        }
        FileRef file = FILE.read(node, path, reading);
        return file == null ? null : new LogTarget.ToFile(file);
    }

    /** Whether the text has the form of a syslog destination. */
    public static boolean isSyslog(String text) {
        return SYSLOG.matcher(text).matches() || LOCAL_SYSLOG.matcher(text).matches();
    }

    private static LogTarget syslogOrNull(String text, String written, Spot spot, Reading reading) {
        Matcher local = LOCAL_SYSLOG.matcher(text);
        if (local.matches()) {
            if (local.group(1).getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
                reading.refuse(
                        spot,
                        new Refused("too long", "a socket path of at most " + MAX_SOCKET_PATH_BYTES + " bytes"),
                        written);
                return null;
            }
            return new LogTarget.ToLocalSyslog(local.group(1), SyslogFacility.LOCAL0, reading.origin(spot));
        }
        Matcher parts = SYSLOG.matcher(text);
        int port = parts.matches() ? Integer.parseInt(Objects.requireNonNullElse(parts.group(3), SYSLOG_PORT)) : 0;
        if (port < 1 || port > 65_535) {
            reading.refuse(spot, new Refused("not a place for a log", EXPECTED), written);
            return null;
        }
        String host = parts.group(2).replaceAll("[\\[\\]]", "");
        return new LogTarget.ToSyslog(
                host, port, parts.group(1).equals("tcp"), SyslogFacility.LOCAL0, reading.origin(spot));
    }

    @Override
    public String expected() {
        return EXPECTED;
    }

    @Override
    public Map<String, Object> schema() {
        return Map.of("type", "string", "minLength", 1, "maxLength", 4096);
    }
}
