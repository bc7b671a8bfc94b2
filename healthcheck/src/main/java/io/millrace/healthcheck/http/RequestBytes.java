package io.millrace.healthcheck.http;

import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Requests in HTTP/1.1. The JDK's builder has validated their headers. Only a proxy gets the {@code Proxy-*} ones. */
@NullMarked
final class RequestBytes {
    private RequestBytes() {}

    static byte[] connect(Server server, HttpRequest request) {
        String target = server.host() + ":" + server.port();
        return head("CONNECT " + target, target, request, RequestBytes::isForProxy, "");
    }

    /** The whole request, once its publisher has delivered the body. */
    static CompletableFuture<byte[]> of(Server server, HttpRequest request) {
        boolean toProxy = server.proxy() != null && !server.secure();
        URI url = URI.create(request.uri().toASCIIString());
        String target = (toProxy ? "http://" + server.hostHeader() : "")
                + (url.getRawPath().isEmpty() ? "/" : url.getRawPath())
                + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery());
        var collected = HttpResponse.BodySubscribers.ofByteArray();
        request.bodyPublisher().orElseGet(HttpRequest.BodyPublishers::noBody).subscribe(new Collector(collected));
        return collected.getBody().toCompletableFuture().thenApply(body -> {
            String length = request.bodyPublisher().isPresent() ? "Content-Length: " + body.length + "\r\n" : "";
            byte[] head = head(
                    request.method() + " " + target,
                    server.hostHeader(),
                    request,
                    name -> toProxy || !isForProxy(name),
                    length);
            return ByteBuffer.allocate(head.length + body.length)
                    .put(head)
                    .put(body)
                    .array();
        });
    }

    private static boolean isForProxy(String name) {
        return name.toLowerCase(Locale.ROOT).startsWith("proxy-");
    }

    private static byte[] head(String start, String host, HttpRequest request, Predicate<String> sent, String length) {
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.putAll(request.headers().map());
        headers.keySet()
                .removeIf(name -> !sent.test(name) || name.matches("(?i)host|content-length|transfer-encoding"));
        headers.putIfAbsent("User-Agent", List.of("millrace"));
        StringBuilder head = new StringBuilder(start + " HTTP/1.1\r\nHost: " + host + "\r\n" + length);
        headers.forEach((name, values) -> values.forEach(value -> head.append(name + ": " + value + "\r\n")));
        return head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    private record Collector(HttpResponse.BodySubscriber<byte[]> into) implements Flow.Subscriber<ByteBuffer> {
        @Override
        public void onSubscribe(Flow.Subscription source) {
            into.onSubscribe(source);
        }

        @Override
        public void onNext(ByteBuffer part) {
            if (part.hasRemaining()) {
                into.onNext(List.of(part));
            }
        }

        @Override
        public void onError(Throwable failure) {
            into.onError(failure);
        }

        @Override
        public void onComplete() {
            into.onComplete();
        }
    }
}
