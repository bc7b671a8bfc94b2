package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.millrace.gtm.server.QueryLog;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.accesslog.LineSink;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Writes the DNS server's queries as JSON lines to the same kinds of destination as an access log. */
@NullMarked
final class DnsQueryLog implements QueryLog {

    /** Bounds a line, which a syslog server takes only up to some KiB. */
    private static final int MAX_ANSWERS = 16;

    private static final int MAX_ANSWER_LENGTH = 256;
    private static final JsonFactory JSON = new JsonFactory();
    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    private final LineSink sink;
    private final InstantSource clock;

    DnsQueryLog(LineSink sink, InstantSource clock) {
        this.sink = sink;
        this.clock = clock;
    }

    @Override
    public void log(Entry entry) {
        ByteArrayOutputStream line = new ByteArrayOutputStream(256);
        try (JsonGenerator out = JSON.createGenerator(line)) {
            out.writeStartObject();
            out.writeStringField("time", TIME.format(clock.instant()));
            out.writeStringField("client", IpLiteral.text(entry.client().getAddress()));
            out.writeNumberField("client_port", entry.client().getPort());
            out.writeStringField("protocol", entry.tcp() ? "tcp" : "udp");
            out.writeStringField("name", entry.name());
            out.writeStringField("type", entry.type());
            out.writeStringField("subnet", entry.subnet());
            out.writeStringField("rcode", entry.rcode());
            out.writeBooleanField("truncated", entry.truncated());
            out.writeArrayFieldStart("answers");
            for (String answer : entry.answers()
                    .subList(0, Math.min(MAX_ANSWERS, entry.answers().size()))) {
                out.writeString(answer.substring(0, Math.min(MAX_ANSWER_LENGTH, answer.length())));
            }
            out.writeEndArray();
            out.writeEndObject();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        line.write('\n');
        sink.writeShared(line.toByteArray());
    }
}
