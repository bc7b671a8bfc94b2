package io.millrace.proxy.feature.importer.keepalived;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Writes the query of a {@code DNS_CHECK} as a UDP health check. Spec: RFC 1035 section 4.1. */
@NullMarked
final class DnsCheck {

    private static final Map<String, Integer> TYPES =
            Map.of("A", 1, "NS", 2, "CNAME", 5, "SOA", 6, "MX", 15, "TXT", 16, "AAAA", 28, "RRSIG", 46, "DNSKEY", 48);
    private static final Pattern LABEL = Pattern.compile("[\\w*/-]{1,63}");
    private static final String NAME = "\\.|(?=.{1,254}$)(" + LABEL + "(\\.|$))+";

    /** An ID, "recursion desired", and one question. */
    private static final String HEADER = "\\x12\\x34\\x01\\x00\\x00\\x01" + "\\x00".repeat(6);

    /** Keepalived accepts a response with that ID and the code NOERROR, even without an answer. */
    private static final String NOERROR = "^\\x12\\x34[\\x80-\\x87][\\x00\\x10\\x20\\x30\\x80\\x90\\xa0\\xb0]";

    private DnsCheck() {}

    static void write(Directive checker, KeepalivedBlock block, Mapping check, Translation out) {
        String name = block.word(".", "name");
        Integer type = TYPES.get(block.word("SOA", "type").toUpperCase(Locale.ROOT));
        if (type == null || !name.matches(NAME)) {
            out.refused(checker, "its name or type is not valid, so the check asks for the root's SOA record");
            name = ".";
            type = TYPES.get("SOA");
        }
        String labels = LABEL.matcher(name)
                .results()
                .map(label -> "\\x%02x%s".formatted(label.group().length(), label.group()))
                .collect(Collectors.joining());
        check.put("type", "udp")
                .put("send", HEADER + labels + "\\x00\\x00\\x%02x\\x00\\x01".formatted(type))
                .put("expect-regex", NOERROR);
    }
}
