package io.millrace.proxy.node.admin;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.alarm.Alarm;
import io.millrace.healthcheck.alarm.TestOutcome;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.node.Node;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin route that sends a test event to alarms.
 *
 * <p>Threading: the admin work thread, which does not wait for the receivers. Limits: one test at a time.
 */
@NullMarked
public final class AlarmTests {

    private static final Logger LOG = LoggerFactory.getLogger(AlarmTests.class);

    /** The request body. */
    record AlarmTest(
            @JsonPropertyDescription("The name of one alarm; all alarms if missing") @Nullable
            String alarm) {}

    /** The outcomes, in the order of the configuration. */
    public record AlarmOutcomes(List<AlarmOutcome> alarms) {}

    /** The outcome for one receiver. */
    public record AlarmOutcome(
            String alarm,
            boolean delivered,

            @JsonPropertyDescription("Why the receiver did not accept the event; missing if it did") @Nullable
            String error) {}

    private final Node node;
    private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

    AlarmTests(Node node) {
        this.node = node;
    }

    Route route() {
        return Route.post(
                        "/alarms/test",
                        "Send a test event to one alarm or to all; 422 if a receiver does not accept it",
                        AlarmTest.class,
                        AlarmOutcomes.class,
                        this::test)
                .or(HttpResponseStatus.UNPROCESSABLE_ENTITY);
    }

    private Answer test(Call call) throws Problem {
        String name = call.body(AlarmTest.class).alarm();
        List<Alarm> alarms = select(name);
        if (!running.isDone()) {
            throw new Problem(HttpResponseStatus.CONFLICT, "another alarm test is running; try again when it is done");
        }
        LOG.info(
                "admin: test of {}, by {}", name == null ? "all alarms" : "alarm " + name, Steering.origin(call, null));
        List<CompletableFuture<TestOutcome>> tests =
                alarms.stream().map(node.health()::testAlarm).toList();
        running = CompletableFuture.allOf(tests.toArray(CompletableFuture<?>[]::new));
        return new Answer.Deferred(running.thenApply(
                done -> answer(tests.stream().map(CompletableFuture::join).toList())));
    }

    private List<Alarm> select(@Nullable String name) throws Problem {
        List<Alarm> all = node.inForce().config().alarms();
        if (name == null) {
            return all;
        }
        List<Alarm> named =
                all.stream().filter(alarm -> alarm.name().equals(name)).toList();
        if (named.isEmpty()) {
            String names = all.stream().map(Alarm::name).collect(Collectors.joining(", "));
            throw new Problem(
                    HttpResponseStatus.NOT_FOUND,
                    "no such alarm (" + (all.isEmpty() ? "none is configured" : "expected: " + names) + ")");
        }
        return named;
    }

    private static Answer answer(List<TestOutcome> tests) {
        List<AlarmOutcome> outcomes = tests.stream()
                .map(test -> new AlarmOutcome(test.alarm(), test.delivered(), test.delivered() ? null : test.error()))
                .toList();
        boolean delivered = outcomes.stream().allMatch(AlarmOutcome::delivered);
        return Answer.json(
                delivered ? HttpResponseStatus.OK : HttpResponseStatus.UNPROCESSABLE_ENTITY,
                new AlarmOutcomes(outcomes));
    }
}
