package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.value.CaFileType;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The keys of {@code auth.jwt}. */
@NullMarked
final class JwtSpec {
    private static final int MAX_ITEMS = 32;
    private static final Duration URL_REFRESH = Duration.ofMinutes(5);
    private static final Duration FILE_REFRESH = Duration.ofSeconds(2);

    private static final Key<List<Located<String>>> ISSUER = Key.required(
            "issuer",
            new ListType<>("issuers", text("an issuer such as https://id.example.com"), 1, MAX_ITEMS, true),
            "The token's iss must be exactly one of these");
    private static final Key<List<Located<String>>> AUDIENCE = Key.required(
            "audience",
            new ListType<>("audiences", text("an audience such as shop"), 1, MAX_ITEMS, true),
            "The token's aud must contain one of these. \"*\" accepts any or none");
    private static final Key<KeyLocation> KEYS = Key.required(
            "keys",
            new KeyLocationType(),
            "JWKS URL, or file with a JWKS, PEM public keys or certificates. http is only for private hosts");
    private static final Key<List<Certificate>> CA_FILE = Key.optional(
            "ca-file", CaFileType.INSTANCE, "the system's CAs", "PEM file with the CA certificates of that URL");
    private static final Key<Duration> REFRESH = Key.optional(
            "refresh", Scalars.duration("100ms", "24h"), "5m; 2s for a file", "How often the keys are read again");
    private static final Key<Map<String, List<String>>> CLAIMS = Key.optional(
            "claims",
            new RequiredClaimsType(),
            "none",
            "Claims that must each have or contain one of the given values, or the client gets 403. \"*\" is any value");
    private static final Key<List<Located<String>>> SCOPES = Key.optional(
            "scopes",
            ListType.of(
                    "scopes",
                    Scalars.text("one scope such as orders:read", 256, "[!#-\\[\\]-~]+", text -> text),
                    0,
                    MAX_ITEMS),
            "none",
            "Scopes that must all be in the token's scope or scp, or the client gets 403");
    private static final Key<Duration> LEEWAY =
            Key.withDefault("leeway", Scalars.duration("0s", "10m"), "30s", "Allowed clock difference for exp and nbf");

    static final Key<Values> KEY = Key.optional(
            "jwt",
            new Section(List.of(ISSUER, AUDIENCE, KEYS, CA_FILE, REFRESH, CLAIMS, SCOPES, LEEWAY)),
            "none",
            "Verify the JSON Web Token in Authorization: Bearer");

    private JwtSpec() {}

    static ScalarType<String> text(String expected) {
        return Scalars.text(expected, 1024, "[^\\x00-\\x1f\\x7f]+", text -> text)
                .expanding(Variables.Scope.ANYWHERE);
    }

    static void check(Values jwt, Reading reading) {
        KeyLocation keys = jwt.of(KEYS);
        boolean https =
                keys instanceof KeyLocation.Url url && url.uri().getScheme().equals("https");
        if (jwt.says(CA_FILE) && keys != null && !https) {
            reading.refuse(jwt.located(CA_FILE).spot(), "ca-file has no effect (expected: keys with an https URL)");
        }
    }

    static AuthConfig.Jwt build(Values jwt) {
        KeyLocation keys = jwt.of(KEYS);
        return new AuthConfig.Jwt(
                new KeySource(
                        keys,
                        Objects.requireNonNullElse(jwt.of(CA_FILE), List.of()),
                        Objects.requireNonNullElse(
                                jwt.of(REFRESH), keys instanceof KeyLocation.Url ? URL_REFRESH : FILE_REFRESH)),
                new TokenRules(
                        jwt.items(ISSUER).stream().map(Located::value).toList(),
                        jwt.items(AUDIENCE).stream().map(Located::value).toList(),
                        Objects.requireNonNullElse(jwt.of(CLAIMS), Map.<String, List<String>>of()).entrySet().stream()
                                .map(claim -> new TokenRules.Required(
                                        claim.getKey(),
                                        claim.getValue().stream()
                                                .map(Claims::headerText)
                                                .toList()))
                                .toList(),
                        jwt.items(SCOPES).stream().map(Located::value).toList(),
                        jwt.of(LEEWAY).toMillis()));
    }
}
