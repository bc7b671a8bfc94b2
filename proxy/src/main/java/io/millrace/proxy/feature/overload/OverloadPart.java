package io.millrace.proxy.feature.overload;

import io.millrace.proxy.backend.overload.LimitState;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Carries a node's learned limits through reloads and upgrades. */
@NullMarked
final class OverloadPart implements FeaturePart, UpgradePart {
    private static final StateMessage<SavedLimits> STATE = new StateMessage<>("overload/1", SavedLimits.class);

    /** At most one entry for each endpoint of the node. */
    record SavedLimits(List<LimitMemory.Saved> limits) {}

    private final NodeContext node;
    private final LimitMemory memory = new LimitMemory();

    OverloadPart(NodeContext node) {
        this.node = node;
    }

    @Override
    public void open() {
        STATE.take(node.inheritance(), this::inherit);
    }

    @Override
    public void onPools(Config config, Pools pools) {
        memory.follow(pools.retired(), pools.created(), NanoClock.now());
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        send(state -> !state.equals(LimitState.UNKNOWN), successor);
    }

    /** An overload may have begun or ended since the offer. */
    @Override
    public void pause(TransferSink successor) throws IOException {
        send(state -> state.limit() > 0, successor);
    }

    private void send(Predicate<LimitState> wanted, TransferSink successor) throws IOException {
        List<LimitMemory.Saved> limits = memory.save(NanoClock.now()).stream()
                .filter(saved -> wanted.test(saved.state()))
                .toList();
        if (!limits.isEmpty()) {
            successor.send(STATE.of(new SavedLimits(limits)));
        }
    }

    @Override
    public boolean receive(TransferMessage message) {
        return STATE.receive(message, this::inherit);
    }

    private void inherit(SavedLimits saved) {
        memory.inherit(saved.limits(), NanoClock.now());
    }
}
