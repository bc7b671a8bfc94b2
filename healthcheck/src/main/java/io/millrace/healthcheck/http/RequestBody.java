package io.millrace.healthcheck.http;

import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.NullMarked;

/** The body of a request in the JDK's type. */
@NullMarked
final class RequestBody {
    private RequestBody() {}

    static CompletableFuture<byte[]> of(HttpRequest request) {
        var collected = HttpResponse.BodySubscribers.ofByteArray();
        request.bodyPublisher().orElseGet(HttpRequest.BodyPublishers::noBody).subscribe(new Collector(collected));
        return collected.getBody().toCompletableFuture();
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
