package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.manager.SavedTraffic;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Passes the verdicts and failback holds of the traffic manager to the successor in an upgrade: with the offer for its
 * first answer table, and again at the pause, so that it begins with the answers with which the predecessor ends.
 */
@NullMarked
final class TrafficUpgrade {

    private static final StateMessage<SavedTraffic> STATE = new StateMessage<>("gtm/1", SavedTraffic.class);

    private TrafficUpgrade() {}

    static void send(@Nullable ActiveGtm active, TransferSink successor) throws IOException {
        if (active != null) {
            successor.send(STATE.of(active.manager().save()));
        }
    }

    /** Gives a new manager what the predecessor has offered, if anything. */
    static void inherit(Inheritance inheritance, TrafficManager manager) {
        STATE.take(inheritance, manager::inherit);
    }

    static boolean receive(@Nullable ActiveGtm active, TransferMessage message) {
        return active != null && STATE.receive(message, active.manager()::inherit);
    }
}
