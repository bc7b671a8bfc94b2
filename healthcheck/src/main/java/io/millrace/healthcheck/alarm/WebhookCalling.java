package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.http.EnvironmentProxy;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Calls by posting JSON, in the form that the receiver's protocol gives it. */
final class WebhookCalling implements Calling {

    private final Supplier<HttpClient> client;
    private final Alarm.Call.Webhook webhook;
    private final WebhookProtocol protocol;
    private final Duration timeout;

    WebhookCalling(
            Supplier<HttpClient> client, Alarm.Call.Webhook webhook, WebhookProtocol protocol, Duration timeout) {
        this.client = client;
        this.webhook = webhook;
        this.protocol = protocol;
        this.timeout = timeout;
    }

    @Override
    public Runnable call(Message message, Consumer<Answer> answer) {
        return post(protocol.body(message), answer);
    }

    /** Like {@link #call}, with a finished request body. */
    Runnable post(String body, Consumer<Answer> answer) {
        HttpRequest.Builder request = HttpRequest.newBuilder(protocol.url(webhook.url()))
                .timeout(timeout)
                .header("Content-Type", "application/json")
                .header("User-Agent", "millrace-alarm")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        EnvironmentProxy.headers(webhook.url()).forEach(request::setHeader);
        try {
            webhook.headers().forEach(request::setHeader);
        } catch (IllegalArgumentException quotesTheValue) {
            answer.accept(Answer.never("invalid header"));
            return () -> {};
        }
        CompletableFuture<HttpResponse<String>> exchange = client.get()
                .sendAsync(request.build(), head -> new BodyPrefix(protocol.responseBytes(head.statusCode())));
        exchange.whenComplete((response, failure) -> answer.accept(
                failure == null
                        ? protocol.judge(response.statusCode(), response.headers(), response.body())
                        : Answer.later(reason(failure) + EnvironmentProxy.describe(webhook.url()))));
        return () -> exchange.cancel(true);
    }

    @Override
    public long pauseNanos() {
        return protocol.pauseNanos();
    }

    private static String reason(Throwable failure) {
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        return cause.getClass().getSimpleName();
    }
}
