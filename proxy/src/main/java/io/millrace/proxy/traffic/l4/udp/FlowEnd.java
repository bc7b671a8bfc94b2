package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import java.util.Locale;

/** Why a flow ended. */
public enum FlowEnd {
    /** Neither side has spoken for the idle timeout. */
    IDLE(null),
    /** All answers that the listener's protocol gives have come. */
    ANSWERED(null),
    /** It had to make room for a new one when the table was full. */
    EVICTED(By.RESOURCES),
    /** Its endpoint cannot be used any more, or could not be reached. */
    ENDPOINT_LOST(By.BACKEND),
    /** The listener or the node has stopped. */
    STOPPED(By.STOP),
    /** An operator or {@code close-on} ended it. */
    DISCONNECTED(By.DISCONNECT),
    /** A fault of the program's own, or of its sockets. */
    FAILED(By.FAULT);

    private final String ending;
    private final String failure;

    /** @param byOrNull who has ended it before its time */
    FlowEnd(By byOrNull) {
        ending = byOrNull == null ? Ending.COMPLETE : Ending.of(byOrNull, Ending.Phase.DATA);
        failure = byOrNull == null ? null : name().toLowerCase(Locale.ROOT);
    }

    /** As the access log says it, in two letters. */
    String ending() {
        return ending;
    }

    /** As the access log says it, in one word; null where nothing has failed. */
    String failureOrNull() {
        return failure;
    }
}
