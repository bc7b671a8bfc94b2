package io.millrace.proxy.feature.policy.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.spec.GuardSpecsTest;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys of {@code auth.jwt}, and the rules for claims in headers. */
final class JwtSpecTest {
    private static final String JWT = "auth: { jwt: { issuer: i, audience: a, ";
    private static final String VALID = JWT + "keys: 'https://id.test/' } }";

    @TempDir
    private Path directory;

    private static List<String> problems(String file) {
        return ConfigReader.read("t.yaml", file) instanceof ConfigReader.Invalid invalid
                ? invalid.problems().stream().map(Object::toString).toList()
                : List.of();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            leeway: 0s                                    | 33 | missing key "keys"
            keys: missing.pem                             | 65 | no such file
            keys: 'http://id.example.com/'                | 65 | plain http from a public host
            keys: 'http://192.0.2.1/'                     | 65 | plain http from a public host
            keys: 'ftp://id.test/'                        | 65 | not a valid URL
            keys: 'https://a:b@id.test/'                  | 65 | without a user name
            keys: 'https://a/', scopes: 'a b'             | 87 | one scope
            keys: 'https://a/', claims: [ sub ]           | 87 | wrong type
            keys: 'https://a/', claims: { a: { b: c } }   | 92 | wrong type
            keys: 'https://a/', claims: { a: b, a: c }    | 95 | duplicate
            """)
    void reportsAMistakeOnceWithItsPosition(String keys, int column, String message) {
        GuardSpecsTest.assertMistake(JWT + keys + " } }", column, message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hunter2                                                 | no key
            { hunter2                                               | not a JWKS
            {"keys":[{"kty":"oct","k":"hunter2"}]}                  | no usable key
            -----BEGIN PUBLIC KEY-----AAAA-----END PUBLIC KEY-----  | cannot be read
            -----BEGIN PUBLIC KEY-----hunter2                       | has no end
            -----BEGIN PUBLIC KEY-----\\nhunter2-----END PUBLIC KEY----- | is not base64
            -----BEGIN CERTIFICATE-----hunter2-----END CERTIFICATE-----  | cannot be read
            """)
    void reportsAKeyFileWithoutQuotingIt(String text, String message) throws IOException {
        Path file = Files.writeString(directory.resolve("keys"), text);

        assertThat(problems(GuardSpecsTest.file(JWT + "keys: '" + file + "' } }")))
                .singleElement()
                .asString()
                .contains(message)
                .doesNotContain("hunter2");
    }

    @Test
    void namesTheEncodingOfAKeyFileInUtf16() throws IOException {
        String pem = Certificates.ecdsa("id.test").getCertificatePEM();
        Path file = Files.writeString(directory.resolve("keys"), pem, StandardCharsets.UTF_16);

        assertThat(problems(GuardSpecsTest.file(JWT + "keys: '" + file + "' } }")))
                .singleElement()
                .asString()
                .contains("it is UTF-16 text");
    }

    @ParameterizedTest
    @ValueSource(strings = {"#", "# ", "// ", "; ", "# \uFEFF"})
    void aKeyThatIsCommentedOutIsNotUsed(String mark) throws IOException {
        String current = publicKeyPem("current.test");
        String retired = publicKeyPem("retired.test").replaceAll("(?m)^", mark);

        assertThat(KeyParser.file(Files.writeString(directory.resolve("both"), retired + current)))
                .isEqualTo(KeyParser.file(Files.writeString(directory.resolve("current"), current)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"#", "# ", "// ", "; "})
    void aFileWhoseOnlyKeyIsCommentedOutHasNoKeys(String mark) throws IOException {
        String retired = publicKeyPem("retired.test").replaceAll("(?m)^", mark);

        assertThat(KeyParser.file(Files.writeString(directory.resolve("keys"), retired)))
                .isEqualTo(KeyParser.published("{\"keys\":[]}"));
    }

    @Test
    void aFileThatEndsWithinAKeyIsAFailedRead() throws IOException {
        String retired = publicKeyPem("retired.test").strip().replaceAll("(?m)^", "# ");
        String text = retired + "\n" + publicKeyPem("current.test");
        for (int length = 0; length < text.indexOf("\n-----END"); length++) {
            String part = text.substring(0, length);
            if (!part.strip().equals(retired)) {
                Path file = Files.writeString(directory.resolve("keys"), part);
                assertThatIllegalArgumentException().as(part).isThrownBy(() -> KeyParser.file(file));
            }
        }
    }

    private static String publicKeyPem(String name) {
        byte[] key = Certificates.ecdsa(name).getKeyPair().getPublic().getEncoded();
        return "-----BEGIN PUBLIC KEY-----\n" + Base64.getMimeEncoder().encodeToString(key)
                + "\n-----END PUBLIC KEY-----\n";
    }

    @Test
    void aCaFileNeedsAnHttpsUrl() {
        Path ca = Certificates.writeAuthority(directory, "ca", Certificates.authority());

        assertThat(problems(GuardSpecsTest.file(JWT + "keys: 'http://[::1]/', ca-file: '" + ca + "' } }")))
                .singleElement()
                .asString()
                .contains("ca-file has no effect");
    }

    @ParameterizedTest
    @ValueSource(strings = {"keycloak:8080", "id.auth.svc.cluster.local", "10.0.0.1", "[fd00::1]"})
    void warnsOfPlainHttpToAPrivateHost(String host) {
        ConfigReader.Result result =
                ConfigReader.read("t.yaml", GuardSpecsTest.file(JWT + "keys: 'http://" + host + "/' } }"));

        assertThat(((ConfigReader.Valid) result).warnings().toString()).contains("replace them and forge tokens");
    }

    @Test
    void aClaimInAHeaderNeedsATokenAndReplacesTheClientsHeader() {
        String header = "request-headers: { set: { X-User: '%{claim.sub}' } }";
        String onListener = "    " + header + "\n";
        assertThat(problems(GuardSpecsTest.file(VALID + ", " + header))).isEmpty();
        assertThat(problems(GuardSpecsTest.file(header) + "    " + VALID + "\n"))
                .isEmpty();
        assertThat(problems(GuardSpecsTest.file(VALID, "name: a, match: { path: /a }") + onListener))
                .isEmpty();

        GuardSpecsTest.assertMistake(header, 37, "no token is verified");
        GuardSpecsTest.assertMistake(header.replace("request", "response"), 38, "no token is verified");
        assertThat(problems(GuardSpecsTest.file("name: a") + onListener))
                .singleElement()
                .asString()
                .contains("no token is verified");
        for (String operation : List.of("add", "default")) {
            assertThat(problems(GuardSpecsTest.file(VALID + ", " + header.replace("set", operation))))
                    .singleElement()
                    .asString()
                    .contains("(expected: set)");
        }
    }

    @Test
    void theIssuerMayBeAListThatIsNotEmpty() {
        assertThat(problems(GuardSpecsTest.file(VALID.replace("issuer: i", "issuer: [ i, j ]"))))
                .isEmpty();
        assertThat(problems(GuardSpecsTest.file(VALID.replace("issuer: i", "issuer: []"))))
                .hasSize(1);
    }
}
