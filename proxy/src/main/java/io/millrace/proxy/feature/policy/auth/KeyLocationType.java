package io.millrace.proxy.feature.policy.auth;

import io.millrace.healthcheck.http.HostNames;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** A JWKS URL, or the path of a file with keys. The file is read here, so {@code check} reports its problems. */
@NullMarked
final class KeyLocationType implements ValueType<KeyLocation> {
    private static final String EXPECTED = "a URL such as https://id.example.com/jwks.json, or a file path";
    private static final FileType PATH = new FileType();
    private static final ScalarType<String> TEXT = JwtSpec.text(EXPECTED);
    private static final Pattern PRIVATE_NAME = Pattern.compile("(?i)[^.]+|.*\\.(?:svc|local|internal|consul)\\.?");

    @Override
    public @Nullable KeyLocation read(Node node, String path, Reading reading) {
        String text = TEXT.read(node, path, reading);
        if (text == null) {
            return null;
        }
        Spot spot = Spot.of(node, path);
        if (text.contains("://")) {
            if (text.contains("?")) {
                // The query may hold a credential.
                reading.hide(node);
            }
            return url(text, spot, reading);
        }
        FileRef file = PATH.read(node, path, reading);
        if (file == null) {
            return null;
        }
        try {
            KeySet keys = KeyParser.file(file.path());
            if (keys.isEmpty()) {
                throw new IllegalArgumentException(KeySet.NO_USABLE_KEY);
            }
            return new KeyLocation.File(file.path(), keys);
        } catch (IllegalArgumentException invalid) {
            reading.refuse(spot, Refused.printable(file + ": " + invalid.getMessage()));
            return null;
        }
    }

    /** No message repeats the URL, which may hold a password. */
    private static @Nullable KeyLocation url(String text, Spot spot, Reading reading) {
        URI uri = parseOrNull(text);
        if (uri == null || uri.getHost() == null || uri.getRawUserInfo() != null || uri.getPort() > 65_535) {
            reading.refuse(
                    spot,
                    "not a valid URL" + HostNames.hint(text) + " (expected: https://HOST/PATH, without a user name)");
            return null;
        }
        String host = uri.getHost();
        InetAddress address = IpLiteral.parseOrNull(host.replaceAll("[\\[\\]]", ""));
        boolean loopback = address == null ? host.equalsIgnoreCase("localhost") : address.isLoopbackAddress();
        if (uri.getScheme().equals("http") && !loopback) {
            if (!(address == null ? PRIVATE_NAME.matcher(host).matches() : isPrivate(address))) {
                reading.refuse(spot, "keys over plain http from a public host (expected: https)");
                return null;
            }
            reading.warn(spot, "keys over plain http: an attacker on the network can replace them and forge tokens");
        }
        return new KeyLocation.Url(uri);
    }

    private static @Nullable URI parseOrNull(String text) {
        try {
            return text.matches("https?://.*") ? new URI(text) : null;
        } catch (URISyntaxException malformed) {
            return null;
        }
    }

    /** RFC 1918 and RFC 4193. */
    private static boolean isPrivate(InetAddress address) {
        byte[] bytes = address.getAddress();
        return bytes.length == 4 ? address.isSiteLocalAddress() : (bytes[0] & 0xfe) == 0xfc;
    }

    @Override
    public String expected() {
        return EXPECTED;
    }

    @Override
    public Map<String, Object> schema() {
        return TEXT.schema();
    }
}
