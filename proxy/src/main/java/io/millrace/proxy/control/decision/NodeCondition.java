package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.tier.FailbackProgress.Phase;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.shared.NodeReports;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a node reports about its ability to serve. Pools and DNS policies are named by {@link #id}. Times are what is
 * left, rounded up to seconds, so that they need no common clock and the report changes at most once a second.
 *
 * <pre>
 *   version 2 (1 byte), state (1), addresses (8)
 *   count (2), then each served pool:   id (8), confirmed (1)
 *   count (2), then each tier:          pool id (8), tier (1), parts (2), phase (1), seconds (4)
 *   count (2), then each held policy:   id (8), proven (1), seconds (4; -1 unless its hold-down is running)
 *   count (1), then each held address:  length (1), address (4 or 16); not in version 1
 * </pre>
 *
 * A later version may append to this, and must use another topic for any other change.
 *
 * @param addresses a hash of its virtual addresses; 0 for none
 * @param servedPools the pools that have an endpoint there
 * @param confirmedPools those of them that have passed a check since a peer began to lack them
 * @param failbacks the tiers that have lost traffic, by pool
 * @param held the virtual addresses that it holds; null in a report of version 1
 */
@NullMarked
public record NodeCondition(
        State state,
        long addresses,
        Set<Long> servedPools,
        Set<Long> confirmedPools,
        Map<Long, List<FailbackProgress>> failbacks,
        Map<Long, PolicyHold> policyHolds,
        @Nullable List<InetAddress> held) {

    public static final NodeCondition STARTING =
            new NodeCondition(State.UNSETTLED, 0, Set.of(), Set.of(), Map.of(), Map.of(), List.of());

    /** The most failbacks, and the most holds, in one report. The served pools get the room that they leave. */
    public static final int MAX_ITEMS = 6_000;

    private static final byte FIRST_VERSION = 1;
    private static final byte VERSION = 2;
    private static final List<State> STATES = List.of(State.UNSETTLED, State.WITHDRAWN, State.YIELDING, State.READY);
    private static final List<Phase> PHASES = List.of(Phase.FAILED, Phase.OPERATOR, Phase.HOLD_DOWN, Phase.RAMP);
    private static final int HEAD_BYTES = 16;
    private static final int POOL_BYTES = 9;
    private static final int TIER_BYTES = 16;
    private static final int HOLD_BYTES = 13;

    /** Whether a node is ready, or why not. */
    public enum State {
        /** It is starting, cut off or returning, so its view of pools and policies counts for nothing. */
        UNSETTLED,
        /** It is stopping, or is drained, or a drill has failed it, or a feature keeps it unready. */
        WITHDRAWN,
        /** It leaves the addresses to a peer that has more of the tracked pools. */
        YIELDING,
        READY
    }

    /**
     * A DNS policy that is on its backup pools.
     *
     * @param proven whether a node that joins should take it over
     * @param holdDown what is left of it; null unless it is running
     */
    public record PolicyHold(boolean proven, @Nullable Duration holdDown) {}

    public static long id(String pool) {
        return Mix.name(pool);
    }

    /** Whether its {@code /ready} returns 200. */
    public boolean ready() {
        return state == State.READY;
    }

    public boolean settled() {
        return state != State.UNSETTLED;
    }

    /** Whether both serve the same virtual addresses, or neither has any. */
    public boolean sharesAddressesWith(NodeCondition other) {
        return addresses == other.addresses;
    }

    /** Whether it has virtual addresses, and is of a release that does not report which of them it holds. */
    public boolean mayHoldUnreported() {
        return held == null && addresses != 0;
    }

    /**
     * Whether it can take over from {@code other}. A node that loses its backends yields only to a ready peer, so it is
     * ready without them while {@code other} is withdrawn.
     *
     * @param tracked the pools of {@code ha.track}; null for its default
     */
    public boolean canReplace(NodeCondition other, @Nullable List<String> tracked) {
        boolean hasBackends = tracked == null
                ? other.servedPools.isEmpty() || !servedPools.isEmpty()
                : tracked.stream().filter(other::serves).allMatch(this::serves);
        return ready() && sharesAddressesWith(other) && hasBackends;
    }

    public boolean serves(String pool) {
        return servedPools.contains(id(pool));
    }

    public boolean confirms(String pool) {
        return confirmedPools.contains(id(pool));
    }

    /** The progress of a tier that has lost traffic; null for one that has not. */
    public @Nullable FailbackProgress failback(String pool, int tier) {
        return FailbackProgress.of(tier, failbacks.getOrDefault(id(pool), List.of()));
    }

    byte[] encode() {
        List<Map.Entry<Long, FailbackProgress>> tiers = new TreeMap<>(failbacks)
                .entrySet().stream()
                        .flatMap(pool -> pool.getValue().stream().map(tier -> Map.entry(pool.getKey(), tier)))
                        .limit(MAX_ITEMS)
                        .toList();
        List<Map.Entry<Long, PolicyHold>> holds =
                new TreeMap<>(policyHolds).entrySet().stream().limit(MAX_ITEMS).toList();
        byte[] addressBytes = encodeHeld();
        int otherBytes = HEAD_BYTES + TIER_BYTES * tiers.size() + HOLD_BYTES * holds.size() + addressBytes.length;
        List<Long> served = servedPools.stream()
                .sorted()
                .limit((NodeReports.MAX_BYTES - otherBytes) / POOL_BYTES)
                .toList();
        ByteBuffer out = ByteBuffer.allocate(otherBytes + POOL_BYTES * served.size());
        out.put(held == null ? FIRST_VERSION : VERSION);
        out.put((byte) STATES.indexOf(state)).putLong(addresses).putShort((short) served.size());
        served.forEach(pool -> out.putLong(pool).put((byte) (confirmedPools.contains(pool) ? 1 : 0)));
        out.putShort((short) tiers.size());
        for (Map.Entry<Long, FailbackProgress> each : tiers) {
            FailbackProgress tier = each.getValue();
            out.putLong(each.getKey()).put((byte) tier.tier()).putShort((short) tier.parts());
            out.put((byte) PHASES.indexOf(tier.phase())).putInt(seconds(tier.remainingNanos()));
        }
        out.putShort((short) holds.size());
        for (Map.Entry<Long, PolicyHold> each : holds) {
            Duration holdDown = each.getValue().holdDown();
            out.putLong(each.getKey()).put((byte) (each.getValue().proven() ? 1 : 0));
            out.putInt(holdDown == null ? -1 : seconds(holdDown.toNanos()));
        }
        return out.put(addressBytes).array();
    }

    private byte[] encodeHeld() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        if (held != null) {
            out.write(held.size());
            for (InetAddress address : held) {
                out.write(address.getAddress().length);
                out.writeBytes(address.getAddress());
            }
        }
        return out.toByteArray();
    }

    private static List<InetAddress> decodeHeld(ByteBuffer in) throws UnknownHostException {
        List<InetAddress> held = new ArrayList<>();
        for (int left = Byte.toUnsignedInt(in.get()); left > 0; left--) {
            byte[] address = new byte[Byte.toUnsignedInt(in.get())];
            in.get(address);
            held.add(InetAddress.getByAddress(address));
        }
        return held;
    }

    private static int seconds(long nanos) {
        return (int) Duration.ofNanos(nanos).plusNanos(999_999_999).toSeconds();
    }

    /** Returns null for a malformed report. */
    static @Nullable NodeCondition decode(ByteBuffer in) {
        try {
            byte version = in.get();
            if (version < FIRST_VERSION) {
                return null;
            }
            State state = STATES.get(in.get());
            long addresses = in.getLong();
            Set<Long> served = new HashSet<>();
            Set<Long> confirmed = new HashSet<>();
            for (int left = in.getShort(); left > 0; left--) {
                long pool = in.getLong();
                served.add(pool);
                if (in.get() != 0) {
                    confirmed.add(pool);
                }
            }
            Map<Long, List<FailbackProgress>> failbacks = new HashMap<>();
            for (int left = in.getShort(); left > 0; left--) {
                failbacks
                        .computeIfAbsent(in.getLong(), pool -> new ArrayList<>())
                        .add(new FailbackProgress(
                                in.get(), in.getShort(), PHASES.get(in.get()), TimeUnit.SECONDS.toNanos(in.getInt())));
            }
            Map<Long, PolicyHold> holds = new HashMap<>();
            for (int left = in.getShort(); left > 0; left--) {
                long policy = in.getLong();
                boolean proven = in.get() != 0;
                int seconds = in.getInt();
                holds.put(policy, new PolicyHold(proven, seconds < 0 ? null : Duration.ofSeconds(seconds)));
            }
            List<InetAddress> held = version < VERSION ? null : decodeHeld(in);
            return new NodeCondition(state, addresses, served, confirmed, failbacks, holds, held);
        } catch (BufferUnderflowException
                | IndexOutOfBoundsException
                | IllegalArgumentException
                | UnknownHostException malformed) {
            return null;
        }
    }
}
