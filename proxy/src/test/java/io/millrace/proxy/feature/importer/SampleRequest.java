package io.millrace.proxy.feature.importer;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A request that is sent to both balancers, from {@code source} to {@code port} of 127.0.0.1. */
public record SampleRequest(
        String method, String target, String host, List<String> headers, int bodyLength, String source, int port) {

    /** A header that tells these requests from health checks. */
    static final String MARK = "DNT";

    public static SampleRequest get(String target) {
        return new SampleRequest("GET", target, "site.test", List.of(), 0, "127.0.0.1", PeerComparison.PORT);
    }

    /** Requests for the paths, and for each with a slash, a suffix, another case, dot segments and escapes. */
    public static List<SampleRequest> around(String... paths) {
        return Stream.of(paths)
                .flatMap(SampleRequest::spellings)
                .distinct()
                .map(SampleRequest::get)
                .toList();
    }

    private static Stream<String> spellings(String path) {
        String bare = path.replaceFirst("/$", "");
        if (bare.isEmpty()) {
            return Stream.of("/", "/other", "/?q=1");
        }
        return Stream.of(
                bare,
                bare + "/",
                bare + "x",
                bare + "/x?q=a%20b",
                bare + "/a%2Fb//c%20d",
                bare + "/../other",
                bare.toUpperCase(Locale.ROOT),
                "/" + bare + "/x",
                "/other/.." + bare + "/x",
                "/%" + Integer.toHexString(bare.charAt(1)) + bare.substring(2) + "/x");
    }

    /** Adds a final slash to the path, or removes it. */
    SampleRequest withOtherFinalSlash() {
        String path = target.replaceFirst("\\?.*", "");
        String other = path.endsWith("/") ? path.substring(0, path.length() - 1) : path + "/";
        return new SampleRequest(
                method, other + target.substring(path.length()), host, headers, bodyLength, source, port);
    }

    public SampleRequest withMethod(String other) {
        return new SampleRequest(other, target, host, headers, bodyLength, source, port);
    }

    public SampleRequest withHost(String other) {
        return new SampleRequest(method, target, other, headers, bodyLength, source, port);
    }

    /** With one more header, such as "X-Beta: 1". */
    public SampleRequest withHeader(String line) {
        List<String> all = Stream.concat(headers.stream(), Stream.of(line)).toList();
        return new SampleRequest(method, target, host, all, bodyLength, source, port);
    }

    /** As a POST with a body of this length. */
    public SampleRequest withBody(int length) {
        return new SampleRequest("POST", target, host, headers, length, source, port);
    }

    /** From another address in 127.0.0.0/8. */
    public SampleRequest from(String address) {
        return new SampleRequest(method, target, host, headers, bodyLength, address, port);
    }

    public SampleRequest to(int otherPort) {
        return new SampleRequest(method, target, host, headers, bodyLength, source, otherPort);
    }

    String head() {
        return method + " " + target + " HTTP/1.1\r\nHost: " + host + "\r\n" + MARK + ": 1\r\n"
                + headers.stream().map(line -> line + "\r\n").collect(Collectors.joining())
                + (bodyLength > 0 ? "Content-Length: " + bodyLength + "\r\n" : "") + "\r\n";
    }
}
