package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.server.QueryLog;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.accesslog.LineSink;
import java.io.ByteArrayOutputStream;
import java.time.InstantSource;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Writes the DNS server's queries as JSON lines to the same kinds of destination as an access log. */
@NullMarked
final class DnsQueryLog implements QueryLog {

    /** Bounds a line, which a syslog server takes only up to some KiB. */
    private static final int MAX_ANSWERS = 16;

    private static final int MAX_ANSWER_LENGTH = 256;
    private static final JsonFactory JSON =
            JsonFactory.builderWithJackson2Defaults().build();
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
        try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), line)) {
            out.writeStartObject();
            out.writeStringProperty("time", TIME.format(clock.instant()));
            out.writeStringProperty("client", IpLiteral.text(entry.client().getAddress()));
            out.writeNumberProperty("client_port", entry.client().getPort());
            out.writeStringProperty("protocol", entry.tcp() ? "tcp" : "udp");
            out.writeStringProperty("name", entry.name());
            out.writeStringProperty("type", entry.type());
            out.writeStringProperty("subnet", entry.subnet());
            out.writeStringProperty("rcode", entry.rcode());
            out.writeBooleanProperty("truncated", entry.truncated());
            out.writeArrayPropertyStart("answers");
            for (String answer : entry.answers()
                    .subList(0, Math.min(MAX_ANSWERS, entry.answers().size()))) {
                out.writeString(answer.substring(0, Math.min(MAX_ANSWER_LENGTH, answer.length())));
            }
            out.writeEndArray();
            out.writeEndObject();
        }
        line.write('\n');
        sink.writeShared(line.toByteArray());
    }
}
