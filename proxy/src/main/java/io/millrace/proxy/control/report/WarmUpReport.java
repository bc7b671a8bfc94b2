package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Whether the JIT compiler has compiled the code that the configuration uses. */
@NullMarked
public record WarmUpReport(
        State state,

        @JsonPropertyDescription("Why the warm-up is incomplete; missing in other states") @Nullable
        String reason) {

    public static final WarmUpReport OFF = new WarmUpReport(State.OFF, null);
    public static final WarmUpReport WARMING = new WarmUpReport(State.WARMING, null);
    public static final WarmUpReport WARM = new WarmUpReport(State.WARM, null);

    public enum State {
        OFF,
        WARMING,
        WARM,
        INCOMPLETE
    }

    public String describe() {
        return state == State.WARM ? "warm" : state == State.WARMING ? "warming up" : "warm-up incomplete";
    }

    public static WarmUpReport incomplete(String reason) {
        return new WarmUpReport(State.INCOMPLETE, reason);
    }
}
