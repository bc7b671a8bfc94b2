package io.millrace.proxy.control.admin;

import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.report.DeliveryReport;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * The body of a call that changes this node or the whole cluster. The response to such a call has one more member,
 * {@code delivery}, and comes when the change is stored and the other nodes have confirmed it.
 */
@NullMarked
public interface Scoped {

    String DESCRIPTION = "node or cluster; as cluster.overrides says if missing";

    @Nullable
    OverrideScope scope();

    /** A change of decisions. */
    interface DecisionChange<T extends @Nullable Object> {
        T make() throws DecisionRefusedException;
    }

    /** Makes a change. Errors: 409 if it is refused. */
    static <T extends @Nullable Object> T make(DecisionChange<T> change) throws Problem {
        try {
            return change.make();
        } catch (DecisionRefusedException refused) {
            throw new Problem(HttpResponseStatus.CONFLICT, refused.getMessage());
        }
    }

    /** The response with {@code report}, once the delivery is known. */
    static Answer respond(CompletableFuture<Delivery> delivery, Object report) {
        ObjectNode body = Json.tree(report);
        CompletableFuture<Answer> response =
                delivery.thenApply(done -> Answer.json(body.putPOJO("delivery", DeliveryReport.of(done))));
        return response.isDone() ? response.join() : new Answer.Deferred(response);
    }
}
