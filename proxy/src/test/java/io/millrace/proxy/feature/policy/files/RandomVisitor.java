package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.feature.policy.auth.TestSigner;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Random;

/** A client of a {@link RandomSite}. Its address, credentials and headers are the same in all its requests. */
final class RandomVisitor implements AutoCloseable {
    private static final TestSigner SIGNER = TestSigner.of("ES256", "first");
    private static final List<String> USERS = List.of("ann", "bob");

    private final Random random;
    private final InetSocketAddress node;
    private final String source;
    private final String query;
    private final String headers;
    private RawClient connection;

    RandomVisitor(Random random, InetSocketAddress node) throws IOException {
        this.random = random;
        this.node = node;
        source = oneOf("127.0.0.1", "127.0.0.2");
        query = oneOf("", "?beta=1");
        byte[] login = (USERS.get(random.nextInt(USERS.size())) + ":password").getBytes(StandardCharsets.UTF_8);
        headers = String.join(
                "\r\n",
                "Host: " + oneOf("a.test", "b.test", "example.com"),
                "Accept-Encoding: " + oneOf("identity", "gzip", "gzip, br, zstd"),
                "X-Beta: " + oneOf("0", "1"),
                "Cookie: role=" + oneOf("guest", "member", "admin"),
                oneOf(
                        "Accept: */*",
                        "Authorization: Basic " + Base64.getEncoder().encodeToString(login),
                        "Authorization: Bearer " + SIGNER.token(TestSigner.claims(oneOf("", "'scope':'admin'")))));
        connection = connect();
    }

    /** Writes the files against which the site checks credentials. */
    static void writeAccounts(Path directory) throws IOException {
        Files.writeString(directory.resolve("keys.json"), TestSigner.jwks(SIGNER));
        for (String user : USERS) {
            Files.writeString(directory.resolve(user), user + ":$apr1$abcdefgh$FBwExRW4dCc8aL.OvjpIE1\n");
        }
    }

    WireResponse get(String path) throws IOException {
        WireResponse response = connection.exchange("GET " + path + query + " HTTP/1.1\r\n" + headers + "\r\n\r\n");
        if (response.closes()) {
            connection.close();
            connection = connect();
        }
        return response;
    }

    /** Another spelling, which some or all path forms read as the same path. */
    String respell(String path) {
        int at = random.nextInt(path.length());
        int slash = path.lastIndexOf('/', at);
        String spelled = at > 0 && random.nextBoolean()
                ? path.substring(0, at)
                        + oneOf("%%%02x", "%%%02X").formatted((int) path.charAt(at))
                        + path.substring(at + 1)
                : path.substring(0, slash) + oneOf("", "/", "/.", "/x/..", "/x/%2e%2e") + path.substring(slash);
        return spelled.replace("@", oneOf("@", "%40")) + (path.endsWith("/") ? oneOf("", "", ".", "x/..") : "");
    }

    private RawClient connect() throws IOException {
        Socket socket = new Socket();
        socket.bind(new InetSocketAddress(source, 0));
        socket.connect(node);
        return RawClient.over(socket);
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }

    @Override
    public String toString() {
        return "from " + source + " with the query '" + query + "' and "
                + headers.lines().toList();
    }
}
