package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.http.EnvironmentProxy;
import java.net.URI;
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
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        send(protocol.url(webhook.url()), protocol.fallbackUrl(webhook.url()), body, answer, cancelled);
        return () -> cancelled.complete(null);
    }

    private void send(
            URI url, URI fallbackOrNull, String body, Consumer<Answer> answer, CompletableFuture<Void> cancelled) {
        HttpRequest.Builder request = HttpRequest.newBuilder(url)
                .timeout(timeout)
                .header("Content-Type", "application/json")
                .header("User-Agent", "millrace-alarm")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        EnvironmentProxy.headers(webhook.url()).forEach(request::setHeader);
        try {
            webhook.headers().forEach(request::setHeader);
        } catch (IllegalArgumentException quotesTheValue) {
            answer.accept(Answer.never("invalid header"));
            return;
        }
        HttpClient clientOrNull = client.get();
        if (clientOrNull == null) {
            answer.accept(Answer.never("alarms are stopped"));
            return;
        }
        CompletableFuture<HttpResponse<String>> exchange = clientOrNull.sendAsync(
                request.build(), head -> new BodyPrefix(protocol.responseBytes(head.statusCode())));
        cancelled.thenRun(() -> exchange.cancel(true));
        exchange.whenComplete((response, failure) -> {
            if (failure != null) {
                answer.accept(Answer.later(reason(failure) + EnvironmentProxy.describe(webhook.url())));
            } else if (fallbackOrNull != null && isWrongPath(response.statusCode())) {
                send(fallbackOrNull, null, body, answer, cancelled);
            } else {
                answer.accept(protocol.judge(response.statusCode(), response.headers(), response.body()));
            }
        });
    }

    private static boolean isWrongPath(int status) {
        return status == 404 || status == 405 || status / 100 == 3;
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
