package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Probe.Field;
import io.millrace.healthcheck.probe.Probe.StatusRange;
import io.millrace.healthcheck.probe.Probe.TlsTrust;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.FieldsType;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.ProbeTypes;
import io.millrace.proxy.config.value.Secret;
import java.nio.file.Path;
import java.util.List;

/** The keys of a health check that say what is asked and what is expected. */
public final class ProbeSpec {
    private static final int MAX_STATUS_RANGES = 32;
    private static final int MAX_WORDS = 64;
    private static final List<StatusRange> SUCCESSFUL = List.of(new StatusRange(200, 399));

    public static final Key<CheckType> TYPE =
            Key.required("type", Scalars.oneOf(CheckType.class), "Type of health check");

    static final Key<String> PATH = Key.withDefault("path", ProbeTypes.path(), "/", "Request path (http, https)");
    static final Key<String> METHOD =
            Key.withDefault("method", ProbeTypes.method(), "GET", "Request method (http, https)");
    public static final Key<String> HOST = Key.optional(
            "host",
            ProbeTypes.host(),
            "the TLS server name; else the endpoint's own name or address",
            "Host header (http, https)");
    static final Key<List<Field>> FIELDS =
            Key.optional("fields", new FieldsType(), "none", "Additional request headers (http, https)");
    static final Key<List<Located<StatusRange>>> EXPECT_STATUS = Key.optional(
            "expect-status",
            new ListType<>("statuses or ranges", ProbeTypes.status(), 1, MAX_STATUS_RANGES, true),
            "200-399",
            "Response statuses that pass (http, https)");
    static final Key<String> EXPECT_BODY = Key.optional(
            "expect-body",
            ProbeTypes.bodyText(),
            "anything",
            "Text that the first 64 KiB of the body must contain (http, https)");
    static final Key<String> EXPECT_BODY_REGEX = Key.optional(
            "expect-body-regex",
            ProbeTypes.regex(),
            "anything",
            "Regular expression that must match within the first 64 KiB of the body (http, https)");
    static final Key<Boolean> DRAIN_ON_404 = Key.withDefault(
            "drain-on-404",
            Scalars.bool(),
            "false",
            "Treat 404 as DEGRADED: the endpoint is healthy but wants no new traffic (http, https)");
    static final Key<String> IDENTITY_FIELD = Key.required("field", FieldsType.name(), "Name of the response header");
    static final Key<String> IDENTITY_VALUE = Key.required("value", FieldsType.value(), "Required value of the header");
    static final Key<Values> IDENTITY = Key.optional(
            "identity",
            new Section(List.of(IDENTITY_FIELD, IDENTITY_VALUE)),
            "none",
            "Response header that identifies the service, to detect a reused address (http, https)");

    static final Key<String> SERVICE = Key.optional(
            "service", ProbeTypes.service(), "the whole server", "Service name in the health request (grpc)");
    static final Key<Boolean> TLS =
            Key.optional("tls", Scalars.bool(), "as for the pool; else false", "Use TLS for the check (grpc)");

    public static final Key<String> SERVER_NAME = Key.optional(
            "server-name",
            ProbeTypes.hostName(),
            "as for the pool; else the endpoint's host name",
            "Name sent as SNI and verified against the certificate (tls, https, grpc)");
    public static final Key<FileRef> CA_FILE = Key.optional(
            "ca-file",
            new FileType(),
            "as for the pool; else the JDK's trust store",
            "Trusted CA certificates, as PEM (tls, https, grpc)");
    static final Key<Boolean> VERIFY = Key.optional(
            "verify",
            Scalars.bool(),
            "as for the pool; else, or with ca-file, true",
            "Verify the certificate; false accepts any (tls, https, grpc)");

    static final Key<Boolean> VERIFY_NAME = Key.optional(
            "verify-name",
            Scalars.bool(),
            "as for the pool; else, or with ca-file or verify, true",
            "Verify the name in the certificate (tls, https, grpc)");

    static final Key<String> SEND =
            Key.optional("send", new Secret<>(ProbeTypes.bytes()), "none", "Payload of the datagram; required (udp)");
    static final Key<String> EXPECT_PREFIX = Key.optional(
            "expect-prefix",
            new Secret<>(ProbeTypes.bytes()),
            "anything",
            "Bytes that the response must start with (udp)");
    static final Key<String> EXPECT_REGEX = Key.optional(
            "expect-regex",
            CheckStepSpec.BYTE_REGEX,
            "anything",
            "Regular expression that must match within the first 4 KiB of the response (udp)");

    static final Key<List<Located<String>>> COMMAND = Key.optional(
            "command",
            ListType.of("words", ProbeTypes.argument(), 1, MAX_WORDS),
            "none",
            "Absolute path of a program, and its arguments. It runs without a shell, and exit code 0 passes;"
                    + " required (command)");

    static final List<Key<?>> OF_HTTP =
            List.of(PATH, METHOD, HOST, FIELDS, EXPECT_STATUS, EXPECT_BODY, EXPECT_BODY_REGEX, DRAIN_ON_404, IDENTITY);
    static final List<Key<?>> OF_GRPC = List.of(SERVICE, TLS);
    static final List<Key<?>> OVER_TLS = List.of(SERVER_NAME, CA_FILE, VERIFY, VERIFY_NAME);
    static final List<Key<?>> OF_UDP = List.of(SEND, EXPECT_PREFIX, EXPECT_REGEX);
    static final List<Key<?>> OF_COMMAND = List.of(COMMAND);

    private ProbeSpec() {}

    public static Probe build(Values check) {
        List<Probe.Step> steps = CheckStepSpec.build(check);
        return switch (check.of(TYPE)) {
            case TCP -> steps.isEmpty() ? new Probe.Tcp() : new Probe.Steps(null, steps);
            case TLS -> steps.isEmpty() ? new Probe.Tls(trust(check)) : new Probe.Steps(trust(check), steps);
            case HTTP -> http(check, null);
            case HTTPS -> http(check, trust(check));
            case GRPC -> new Probe.Grpc(asksForTls(check) ? trust(check) : null, orEmpty(check.of(SERVICE)));
            case UDP ->
                new Probe.Udp(check.of(SEND), orEmpty(check.of(EXPECT_PREFIX)), orEmpty(check.of(EXPECT_REGEX)));
            case ICMP -> new Probe.Icmp();
            case COMMAND ->
                new Probe.Command(
                        check.items(COMMAND).stream().map(Located::value).toList());
        };
    }

    private static boolean asksForTls(Values grpc) {
        return grpc.says(TLS) ? grpc.of(TLS) : OVER_TLS.stream().anyMatch(grpc::says);
    }

    private static Probe http(Values check, TlsTrust trust) {
        List<Field> fields = check.of(FIELDS);
        List<StatusRange> expected =
                check.items(EXPECT_STATUS).stream().map(Located::value).toList();
        return new Probe.Http(
                trust,
                check.of(METHOD),
                check.of(PATH),
                check.of(HOST),
                fields == null ? List.of() : fields,
                expected.isEmpty() ? SUCCESSFUL : expected,
                check.of(EXPECT_BODY),
                check.of(EXPECT_BODY_REGEX),
                check.of(DRAIN_ON_404),
                identityOrNull(check.of(IDENTITY)));
    }

    private static Field identityOrNull(Values identity) {
        return identity == null ? null : new Field(identity.of(IDENTITY_FIELD), identity.of(IDENTITY_VALUE));
    }

    private static TlsTrust trust(Values check) {
        FileRef authorities = check.of(CA_FILE);
        Path caFile = authorities == null ? null : authorities.path();
        return new TlsTrust(
                check.of(SERVER_NAME),
                caFile,
                !Boolean.FALSE.equals(check.of(VERIFY)),
                List.of(),
                null,
                !Boolean.FALSE.equals(check.of(VERIFY_NAME)));
    }

    private static String orEmpty(String text) {
        return text == null ? "" : text;
    }
}
