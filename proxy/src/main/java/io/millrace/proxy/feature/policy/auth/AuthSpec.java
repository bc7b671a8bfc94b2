package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Keywords;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.config.value.FieldsType;
import io.millrace.proxy.config.value.HeaderValuesType;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.Secret;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** The keys of {@code auth}. */
@NullMarked
public final class AuthSpec extends PolicyType<Values, AuthConfig> {
    private static final int MAX_URL = 2048;
    private static final int MAX_HEADERS = 32;
    private static final String TARGET_CHARACTER = "(?:[A-Za-z0-9._~!$&'()*+,;=:@/?-]|%[0-9A-Fa-f]{2})";
    private static final String TARGET_FORM = TARGET_CHARACTER + "*";
    private static final String AUTHORITY_FORM = "(?:" + Addresses.HOST_NAME + "|\\[[0-9A-Fa-f:.]+\\])(?::[0-9]{1,5})?";

    private static final Key<UsersFile> USERS_FILE = Key.optional(
            "users-file",
            new UsersFileType(),
            "none",
            "File that htpasswd writes. Changes take effect without a reload");
    private static final Key<UsersFile> USERS = Key.optional(
            "users", new Secret<>(new InlineUsersType()), "none", "In place of users-file: the text of such a file");
    private static final Key<String> REALM = Key.withDefault(
            "realm",
            Scalars.text("printable ASCII without quotes and backslashes", 128, "[ !#-\\[\\]-~]+", text -> text),
            "Restricted",
            "Name of the protected area in the password prompt");
    private static final Key<Values> BASIC = Key.optional(
            "basic",
            new Section(
                    List.of(USERS_FILE, USERS, REALM),
                    Map.of(
                            "oneOf",
                            List.of(Map.of("required", List.of("users-file")), Map.of("required", List.of("users"))))),
            "none",
            "HTTP Basic authentication");

    private static final Key<String> POOL =
            Key.required("pool", Scalars.name("a pool"), "Pool of the authentication service");
    private static final Key<String> PATH = Key.withDefault(
            "path",
            Scalars.text(
                    "a path such as /oauth2/auth, with an optional query",
                    MAX_URL / 2,
                    "(?:/" + TARGET_FORM + "|(?:/[\\w.~/-]*)?%\\{target\\}|/[\\w.~/-]*\\?(?:" + TARGET_CHARACTER + "|"
                            + AuthTarget.VARIABLE_FORM + ")*)",
                    text -> text),
            "/",
            "What Millrace requests from the service. It can end in %{target}, or have variables in its query");
    private static final Key<String> HOST = Key.optional(
            "host",
            Scalars.text("a host such as auth.example.com, with an optional port", 260, AUTHORITY_FORM, AuthSpec::host)
                    .expanding(Variables.Scope.ANYWHERE),
            "the client's",
            "Host header of that request");
    private static final Key<Map<String, ValueTemplate>> HEADERS = Key.optional(
            "headers",
            new HeaderValuesType(EditableHeaders.nameOrPrefix(true), ValueTemplate.Phase.REQUEST, true),
            "none",
            "Headers to set in that request. An empty value, or a name with a final *, only removes the client's");
    private static final Key<Boolean> LISTENER_EDITS = Key.withDefault(
            "listener-edits",
            Scalars.bool(),
            "false",
            "Apply the listener's request-headers to the client's headers in that request");
    private static final Key<List<Located<String>>> COPY_HEADERS = Key.optional(
            "copy-headers",
            ListType.of("header names", FieldsType.name(), 0, MAX_HEADERS),
            "none",
            "Headers to copy from a 2xx response of the service to the request. The client's own are removed on the whole listener");
    private static final Key<String> SIGN_IN = Key.optional(
            "sign-in",
            Scalars.text(
                            "a URL such as https://auth.example.com/ or a path such as /oauth2/start",
                            MAX_URL / 2,
                            "(?:https?://" + AUTHORITY_FORM + "(?=[/?]|$)|(?=/))" + TARGET_FORM,
                            text -> text)
                    .expanding(Variables.Scope.ANYWHERE),
            "none",
            "Where to redirect the client when the service responds 401");
    private static final Key<String> SIGN_IN_PARAMETER = Key.withDefault(
            "sign-in-parameter",
            Scalars.text("a query parameter name such as rd", 64, "[A-Za-z0-9._~-]+", text -> text),
            "rd",
            "Query parameter of that redirect that holds the requested URL");
    private static final Key<AuthConfig.SignInReturn> SIGN_IN_RETURN = Key.withDefault(
            "sign-in-return",
            Scalars.oneOf(AuthConfig.SignInReturn.class),
            "auto",
            "Whether that parameter has the whole URL, has the path and query, or is left out. auto is path if sign-in is a path, else url");
    private static final Key<Duration> TIMEOUT = Key.withDefault(
            "timeout",
            Scalars.duration("50ms", "5m"),
            "5s",
            "Time for the service to respond; then the client gets 504");
    private static final Key<Values> FORWARD = Key.optional(
            "forward",
            new Section(List.of(
                    POOL,
                    PATH,
                    HOST,
                    HEADERS,
                    LISTENER_EDITS,
                    COPY_HEADERS,
                    SIGN_IN,
                    SIGN_IN_PARAMETER,
                    SIGN_IN_RETURN,
                    TIMEOUT)),
            "none",
            "Ask a service such as oauth2-proxy or Authelia about each request");

    private static final Section METHODS =
            new Section(List.of(BASIC, FORWARD, JwtSpec.KEY), Map.of("minProperties", 1, "maxProperties", 1));

    /** What {@code off} is read as. */
    private static final Values OFF = new Values(Map.of());

    private static final Key<Values> KEY = Key.optional(
            "auth",
            new MethodOrOff(),
            "none",
            "Authenticate requests by one of these methods. On a route, off skips the listener's (http only)");

    public AuthSpec() {
        super(KEY, Phase.GUARD, Merge.ADD);
    }

    private static String host(String text) throws Refused {
        int colon = text.lastIndexOf(':');
        boolean hasPort = colon > text.lastIndexOf(']');
        String host = hasPort ? text.substring(0, colon) : text;
        if (hasPort) {
            Scalars.whole(text.substring(colon + 1), 1, 65_535, "a port 1..65535");
        }
        if (host.startsWith("[")
                && (!host.contains(":") || IpLiteral.parseOrNull(host.substring(1, host.length() - 1)) == null)) {
            throw new Refused("not an IPv6 address", "an address such as [2001:db8::1]");
        }
        return text;
    }

    @Override
    public AuthConfig build(Values auth) {
        Values basic = auth.of(BASIC);
        Values forward = auth.of(FORWARD);
        if (basic != null) {
            return new AuthConfig.Basic(basic.of(basic.says(USERS) ? USERS : USERS_FILE), basic.of(REALM));
        }
        if (auth.of(JwtSpec.KEY) != null) {
            return JwtSpec.build(auth.of(JwtSpec.KEY));
        }
        if (forward == null) {
            return new AuthConfig.Off();
        }
        Map<String, ValueTemplate> headers = Objects.requireNonNullElse(forward.of(HEADERS), Map.of());
        return new AuthConfig.Forward(
                forward.of(POOL),
                forward.of(PATH),
                forward.of(HOST),
                List.copyOf(headers.entrySet()),
                forward.of(LISTENER_EDITS),
                forward.items(COPY_HEADERS).stream().map(Located::value).toList(),
                forward.of(SIGN_IN),
                forward.of(SIGN_IN_PARAMETER),
                forward.of(SIGN_IN_RETURN),
                forward.of(TIMEOUT));
    }

    @Override
    public List<Located<String>> pools(Values auth) {
        Values forward = auth.of(FORWARD);
        return forward == null || !forward.says(POOL) ? List.of() : List.of(forward.located(POOL));
    }

    @Override
    public void check(Located<Values> auth, Reading reading) {
        if (!auth.value().equals(OFF)
                && Stream.of(BASIC, FORWARD, JwtSpec.KEY)
                                .filter(auth.value()::says)
                                .count()
                        != 1) {
            reading.refuse(auth.spot(), "not one method (expected: one of basic, forward, jwt)");
        }
        Values basic = auth.value().of(BASIC);
        if (basic != null && basic.says(USERS) == basic.says(USERS_FILE)) {
            reading.refuse(
                    auth.value().located(BASIC).spot(),
                    basic.says(USERS)
                            ? "users beside users-file (expected: one of them)"
                            : Section.missing(USERS_FILE));
        }
        if (auth.value().of(JwtSpec.KEY) != null) {
            JwtSpec.check(auth.value().of(JwtSpec.KEY), reading);
        }
        Values forward = auth.value().of(FORWARD);
        if (forward != null && forward.of(HEADERS) != null) {
            forward.of(HEADERS).keySet().stream()
                    .filter(EditableHeaders::describesRequest)
                    .forEach(name -> reading.refuse(
                            forward.located(HEADERS).spot(),
                            new Refused("cannot set header", "one that does not describe the request"),
                            name));
        }
        List<Located<String>> names = forward == null ? List.of() : CrossChecks.present(forward.items(COPY_HEADERS));
        CrossChecks.refuseRepeated("header", names, name -> name.toLowerCase(Locale.ROOT), reading);
        for (Located<String> name : names) {
            if (FieldsType.OWN.contains(name.value().toLowerCase(Locale.ROOT))
                    || name.value().contains("*")) {
                Refused reserved = new Refused(
                        "cannot copy header",
                        "a whole name such as Remote-User; not Host, framing or hop-by-hop headers");
                reading.refuse(name.spot(), reserved, name.value());
            }
        }
    }

    @Override
    public boolean providesClaims(Values auth) {
        return auth.says(JwtSpec.KEY);
    }

    private record MethodOrOff() implements ValueType<Values> {

        @Override
        public @Nullable Values read(Node node, String path, Reading reading) {
            boolean off =
                    NodeKind.text(node) && Keywords.find(((ScalarNode) node).getValue(), Section.OFF_WORDS) != null;
            return off ? OFF : METHODS.read(node, path, reading);
        }

        @Override
        public String expected() {
            return "off, or " + METHODS.expected();
        }

        @Override
        public Map<String, Object> schema() {
            return ConfigSchema.anyOf(Keywords.schema(Section.OFF_WORDS), METHODS.schema());
        }

        @Override
        public Section section() {
            return METHODS;
        }
    }

    @Override
    public void compile(AuthConfig config, PolicyContext context, PlanBuilder plan) {
        if (config instanceof AuthConfig.Forward forward) {
            plan.filterRequests(
                    new ForwardAuth(forward, context.pool(forward.pool()), context.listener(), context.scope()));
        } else if (config instanceof AuthConfig.Jwt jwt) {
            plan.filterRequests(new JwtAuth(jwt, context.part(JwtPart.class), context.scope()));
        } else {
            plan.filterRequests(new BasicAuth((AuthConfig.Basic) config, context.scope()));
        }
    }

    @Override
    public void compileExemption(AuthConfig ofListener, PlanBuilder plan) {
        if (ofListener instanceof AuthConfig.Forward forward) {
            plan.filterRequests(ForwardAuth.exempt(forward));
        }
    }

    @Override
    public List<String> habits() {
        return List.of(
                "listeners : authbasic(userfile)? : write auth: { basic: { users-file: FILE } }",
                "listeners : authrequest : write auth: { forward: { pool: NAME } }",
                "listeners : authjwt(keyfile|keyrequest)? : write auth: { jwt: { issuer: ISSUER, audience: NAME, keys: FILE } }");
    }
}
