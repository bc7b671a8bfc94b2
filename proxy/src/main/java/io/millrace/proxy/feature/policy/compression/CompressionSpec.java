package io.millrace.proxy.feature.policy.compression;

import io.millrace.proxy.config.schema.KeepingOff;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.ContentCoding;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The keys of the {@code compression} policy. */
@NullMarked
public final class CompressionSpec extends PolicyType<Optional<Values>, CompressionConfig> {

    private static final String TOKEN = "[A-Za-z0-9!#&^_.+-]+";
    private static final List<String> DEFAULT_TYPES = List.of(
            "text/*",
            "application/json",
            "application/*+json",
            "application/xml",
            "application/*+xml",
            "application/javascript",
            "application/wasm",
            "image/svg+xml");

    private static final ScalarType<String> MEDIA_TYPE = Scalars.text(
            "a media type such as application/json, text/* or application/*+xml",
            255,
            "\\*/\\*|" + TOKEN + "/(?:" + TOKEN + "|\\*(?:\\+" + TOKEN + ")?)",
            type -> type.toLowerCase(Locale.ROOT));
    private static final Key<List<Located<String>>> TYPES = Key.optional(
            "types",
            ListType.of("media types", MEDIA_TYPE, 1, 64),
            "text, JSON, XML, JavaScript, WebAssembly and SVG",
            "Media types to compress");
    private static final Key<List<Located<ContentCoding>>> ENCODINGS = Key.optional(
            "encodings",
            ListType.of("encodings (zstd, br, gzip)", Scalars.oneOf(ContentCoding.class, ContentCoding::token), 1, 3),
            "zstd, br, gzip",
            "Encodings to offer. Of those that a client accepts equally, the first is used");
    private static final Key<Integer> MIN_SIZE = Key.withDefault(
            "min-size",
            Scalars.size("0B", "1GiB"),
            "256B",
            "Responses with a smaller Content-Length are not compressed");
    private static final Key<Integer> LEVEL = Key.withDefault(
            "level",
            Scalars.whole(1, 9),
            "4",
            "gzip level: 1 is the fastest, 9 the smallest. Zstandard and Brotli use a comparable level");

    private static final Key<Optional<Values>> COMPRESSION = Key.optional(
            "compression",
            new KeepingOff(new OffOr(new Section(List.of(ENCODINGS, TYPES, MIN_SIZE, LEVEL)))),
            "off; for a route, the listener's",
            "Compress responses with Zstandard, Brotli or gzip");

    public CompressionSpec() {
        super(COMPRESSION, Phase.RESPONSE, Merge.REPLACE);
    }

    @Override
    public CompressionConfig build(Optional<Values> compression) {
        return compression
                .map(values ->
                        new CompressionConfig(encodings(values), types(values), values.of(MIN_SIZE), values.of(LEVEL)))
                .orElse(CompressionConfig.OFF);
    }

    private static List<ContentCoding> encodings(Values compression) {
        return compression.says(ENCODINGS)
                ? compression.items(ENCODINGS).stream()
                        .map(Located::value)
                        .distinct()
                        .toList()
                : List.of(ContentCoding.ZSTD, ContentCoding.BROTLI, ContentCoding.GZIP);
    }

    private static List<String> types(Values compression) {
        return compression.says(TYPES)
                ? compression.items(TYPES).stream().map(Located::value).toList()
                : DEFAULT_TYPES;
    }

    @Override
    public void compile(CompressionConfig config, PolicyContext context, PlanBuilder plan) {
        if (config.enabled()) {
            plan.filterResponses(new Compression(config, EncoderLibraries.usable(config.encodings()), context.scope()));
        }
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : gzip : write compression: on");
    }
}
