package io.millrace.proxy.feature.plugin;

import io.millrace.plugin.FilterResponse;
import io.millrace.plugin.FilterResult;
import io.millrace.proxy.config.PoolTimeouts;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Pause;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.policy.ResponseReview;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/** One filter of a plug-in as a step of a route's plan. Threading: the workers. */
@NullMarked
final class PluginFilter implements RequestFilter {
    private static final LocalResponse FAILED = LocalResponse.error(500, Failure.FILTER_FAILED.phrase())
            .failure(Failure.FILTER_FAILED.word())
            .build();
    private static final LocalResponse BUSY = LocalResponse.error(503, "a filter is overloaded")
            .header("Retry-After", "1")
            .failure("filter_overloaded")
            .outcome(Outcome.SHED)
            .build();

    private static final LocalResponse AMBIGUOUS = LocalResponse.error(400, Failure.AMBIGUOUS.phrase())
            .failure(Failure.AMBIGUOUS.word())
            .build();

    private record ResponseCopy(int status, HeaderCopy headers) implements FilterResponse {}

    private final PluginInstance instance;
    private final LongConsumer leave;
    private final String name;
    private final PolicyCounter passed;
    private final PolicyCounter responded;
    private final PolicyCounter failed;

    PluginFilter(PluginInstance instance, PolicyScope scope) {
        this.instance = instance;
        this.leave = unused -> instance.leave();
        this.name = instance.use.name();
        this.passed = scope.counter("filters", "passed");
        this.responded = scope.counter("filters", "responded");
        this.failed = scope.counter("filters", "error");
    }

    @Override
    public Decision apply(Request request) {
        instance.enter();
        request.onEnd(leave, 0);
        RequestCopy copy = new RequestCopy(request);
        FilterCall call = new FilterCall(
                instance, request.worker(), copy.route(), copy.headers(), filter -> filter.onRequest(copy));
        if (call.start()) {
            return decide(request, copy, call);
        }
        // The call has its own timeout.
        Pause pause = request.pause(PoolTimeouts.NEVER.toNanos());
        pause.onCancel(call::abandon);
        int bytes = copy.headers().heldBytes();
        request.hold(bytes);
        call.await(() -> {
            request.hold(-bytes);
            pause.resume(resumed -> decide(resumed, copy, call));
        });
        return pause;
    }

    private Decision decide(Request request, RequestCopy copy, FilterCall call) {
        FilterResult result;
        try {
            result = call.result();
        } catch (PluginFailure failure) {
            request.record(failed, name);
            return failure.reason == PluginFailure.Reason.BUSY ? BUSY : FAILED;
        }
        if (result.status() != 0) {
            return respond(request, result);
        }
        if (copy.escapesCheck(request)) {
            request.record(responded, name);
            return AMBIGUOUS;
        }
        request.record(passed);
        copy.applyTo(request);
        if (call.filter().authenticates()) {
            request.markAuthenticated();
        }
        if (call.filter().seesResponses()) {
            request.hold(copy.headers().heldBytes());
            request.reviewResponse((head, listener) -> review(request, copy, head, listener));
        }
        return Decision.CONTINUE;
    }

    private LocalResponse respond(Request request, FilterResult result) {
        try {
            LocalResponse response = response(result);
            request.record(responded, name);
            return response;
        } catch (IllegalArgumentException invalid) {
            instance.stats.onFailure("route " + request.plan().label(), PluginFailure.of(invalid));
            request.record(failed, name);
            return FAILED;
        }
    }

    private static LocalResponse response(FilterResult result) {
        int status = result.status();
        boolean typed =
                result.headers().stream().anyMatch(header -> header.getKey().equalsIgnoreCase("Content-Type"));
        LocalResponse.Builder response = status >= 400 && result.text().isEmpty() && !typed
                ? LocalResponse.error(status, "refused by a filter")
                : LocalResponse.status(status).body(result.text().getBytes(StandardCharsets.UTF_8));
        if (!typed && !result.text().isEmpty()) {
            response.header("Content-Type", "text/plain; charset=utf-8");
        }
        long bytes = 0;
        for (Map.Entry<String, String> header : result.headers()) {
            bytes += header.getKey().length() + header.getValue().length();
            HeaderCopy.requireWithinLimits(result.headers().size(), bytes);
            HeaderCopy.validate(header.getKey(), header.getValue());
            response.header(header.getKey(), header.getValue());
        }
        return (status >= 400 ? response.failure("filter_denied") : response).build();
    }

    private void review(Request request, RequestCopy copy, ResponseHead head, ResponseReview.Listener listener) {
        ResponseCopy response = new ResponseCopy(head.status(), new HeaderCopy(head.copy(), true));
        FilterCall call = new FilterCall(instance, request.worker(), copy.route(), response.headers(), filter -> {
            filter.onResponse(copy, response);
            return FilterResult.proceed();
        });
        Runnable finish = () -> {
            if (call.succeeded()) {
                response.headers().applyTo(head);
            } else {
                request.record(failed, name);
            }
            listener.onReviewed(call.succeeded());
        };
        if (call.start()) {
            finish.run();
        } else {
            request.hold(response.headers().heldBytes());
            request.onEnd(unused -> call.abandon(), 0);
            call.await(finish);
        }
    }
}
