package io.millrace.healthcheck.slow;

import io.millrace.healthcheck.slow.ClientWaits.Service;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The {@link ClientWaits} of each kind of request at the suspects of a comparison. Threading: immutable. */
@NullMarked
final class SuspectClients implements IntFunction<ClientWaits> {

    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int MIN_SAMPLES = 4;

    private final Map<Integer, ClientWaits> byKind = new HashMap<>();
    private final ClientWaits ofRareKinds;
    private final @Nullable Kinds slowed;
    private final Service ofSlowedKinds;

    /** @param slowed the kinds that used to be in time. Only for those are the suspects to blame if the pool sheds */
    SuspectClients(List<History> suspects, @Nullable Kinds slowed, boolean sheds, long nowNanos) {
        List<Sample> samples = History.since(suspects, nowNanos - History.KEPT_NANOS);
        samples.stream().collect(Collectors.groupingBy(sample -> sample.kind)).forEach((kind, own) -> {
            if (own.size() >= MIN_SAMPLES) {
                byKind.put(kind, ClientWaits.of(own, nowNanos));
            }
        });
        samples.removeIf(sample -> byKind.containsKey(sample.kind));
        ClientWaits rare = ClientWaits.of(samples, nowNanos);
        // The loss of other kinds is no reason to move a write.
        this.ofRareKinds =
                rare.service() == Service.LOST ? new ClientWaits(Service.UNANSWERED, rare.timeoutNanos()) : rare;
        this.slowed = slowed;
        this.ofSlowedKinds =
                sheds ? Service.LOST : requestsPileUp(suspects, nowNanos) ? Service.UNANSWERED : Service.SERVED;
    }

    /** Quiet long polls get no response either, but their clients send nothing new meanwhile. */
    private static boolean requestsPileUp(List<History> suspects, long nowNanos) {
        return suspects.stream().allMatch(each -> each.silentNanos(nowNanos) > SILENCE_NANOS)
                && History.since(suspects, nowNanos - SILENCE_NANOS / 2).size() >= MIN_SAMPLES;
    }

    @Override
    public ClientWaits apply(int kind) {
        ClientWaits seen = byKind.getOrDefault(kind, ofRareKinds);
        return slowed != null && slowed.contains(kind) ? seen.atLeast(ofSlowedKinds) : seen;
    }
}
