package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.http.OutgoingRequest;
import io.millrace.healthcheck.http.OutgoingResponse;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/** Calls by posting JSON, in the form that the receiver's protocol gives it. */
final class WebhookCalling implements Calling {

    private final OutgoingHttp http;
    private final ExecutorService threads;
    private final Alarm.Call.Webhook webhook;
    private final WebhookProtocol protocol;
    private final Duration timeout;
    private final InstantSource wallClock;

    WebhookCalling(
            OutgoingHttp http,
            ExecutorService threads,
            Alarm.Call.Webhook webhook,
            WebhookProtocol protocol,
            Duration timeout,
            InstantSource wallClock) {
        this.http = http;
        this.threads = threads;
        this.webhook = webhook;
        this.protocol = protocol;
        this.timeout = timeout;
        this.wallClock = wallClock;
    }

    @Override
    public Runnable call(Message message, Consumer<Answer> answer) {
        return post(protocol.body(message), answer);
    }

    /** Like {@link #call}, with a finished request body. */
    Runnable post(String body, Consumer<Answer> answer) {
        URI url = protocol.url(webhook.url());
        FutureTask<Answer> call = new FutureTask<>(() -> send(url, protocol.fallbackUrl(webhook.url()), body)) {
            @Override
            protected void set(Answer result) {
                // Done first, so that a listener that ends the call does not interrupt itself.
                super.set(result);
                answer.accept(result);
            }
        };
        try {
            threads.execute(call);
            return () -> call.cancel(true);
        } catch (RejectedExecutionException stopped) {
            answer.accept(Answer.never("alarms are stopped"));
            return () -> {};
        }
    }

    private Answer send(URI url, URI fallbackOrNull, String body) {
        // The protocol limits how much of the response is read.
        OutgoingRequest request = http.request(url, timeout, Long.MAX_VALUE)
                .connectTimeout(timeout)
                .header("User-Agent", "millrace-alarm")
                .postJson(body);
        try {
            webhook.headers().forEach(request::header);
        } catch (IllegalArgumentException quotesTheValue) {
            return Answer.never("invalid header");
        }
        try (OutgoingResponse response = request.open()) {
            int status = response.status();
            if (fallbackOrNull == null || !isWrongPath(status)) {
                String start = response.excerpt(protocol.responseBytes(status));
                return protocol.judge(status, start)
                        .waiting(
                                OutgoingResponse.retryAfterNanos(response.head().headers(), wallClock.instant()))
                        .namingProxy(webhook);
            }
        } catch (IOException failed) {
            return Answer.later(failed.getMessage());
        } catch (InterruptedException cancelled) {
            return Answer.later("cancelled");
        }
        return send(fallbackOrNull, null, body);
    }

    private static boolean isWrongPath(int status) {
        return status == 404 || status == 405 || status / 100 == 3;
    }

    @Override
    public long pauseNanos() {
        return protocol.pauseNanos();
    }
}
