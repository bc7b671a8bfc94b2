package io.millrace.healthcheck.name;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What is remembered of one name from answer to answer.
 *
 * <p>Everyday picture: a telephone number that was right yesterday is tried today, even when the directory is closed.
 *
 * <p>Threading: the owner's. Pure: instants and policy come in as arguments.
 */
final class NameMemory {

    /** How often the wait after a failure doubles: 2 s grows to 32 s, so that a name that is back is soon seen. */
    private static final int MAX_DOUBLINGS = 4;

    /** For a name that never had an address: 2 s grows to 4 s, since a service that starts late is awaited. */
    private static final int MAX_DOUBLINGS_WITHOUT_ADDRESS = 1;

    private static final Comparator<InetAddress> NUMERICAL = Comparator.<InetAddress>comparingInt(
                    address -> address.getAddress().length)
            .thenComparing(InetAddress::getAddress, Arrays::compareUnsigned);

    /*
     * Each family is remembered by itself. An answer replaces it, "there is none" empties it, a failure leaves it. When that
     * would leave no address at all, everything stays as it was and the name is in trouble: a name that vanishes is far more
     * often a mistake in a zone file, or a server that lost its data, than the end of a service. An address goes only
     * when it has failed as well: see forget.
     */
    private List<InetAddress> ipv4 = List.of();
    private List<InetAddress> ipv6 = List.of();
    private List<InetAddress> addresses = List.of();
    private @Nullable InetAddress fallback;
    private String trouble = "";
    private long troubleSinceNanos;
    private int failuresInARow;
    private long ttlSeconds;
    private int leftOut;

    /** Whether the last answers said that the name has none of the remembered addresses. */
    private boolean gone;

    /** Whether the addresses are those of a {@link #restore}, and no lookup has ended since. */
    private boolean restored;

    /** Takes in what came of one question for each family. */
    void onAnswers(Answer a4, Answer a6, NamePolicy.Families families, long nowNanos) {
        List<InetAddress> next4 = remembered(ipv4, a4);
        List<InetAddress> next6 = remembered(ipv6, a6);
        gone = next4.isEmpty() && next6.isEmpty();
        if (gone && restored) {
            inherit(List.of());
        }
        restored = false;
        if (gone) {
            // Nothing watches an unused address, so another service could get it unnoticed.
            fallback = null;
            String reason = a4.kind() == Answer.Kind.FAILED ? a4.reason() : a6.reason();
            onTrouble(reason.isEmpty() ? "no address of a machine" : reason, nowNanos);
            return;
        }
        ipv4 = next4;
        ipv6 = next6;
        List<InetAddress> chosen = chosen(families);
        leftOut = Math.max(0, chosen.size() - Names.MAX_ADDRESSES);
        if (!chosen.equals(addresses)) {
            // It belongs to the server that the name has left.
            fallback = null;
        }
        addresses = chosen.stream().limit(Names.MAX_ADDRESSES).toList();
        ttlSeconds = Math.min(ttl(a4), ttl(a6));
        Answer failed = failedAndUsed(a4, a6);
        if (failed == null) {
            trouble = "";
            troubleSinceNanos = 0;
            failuresInARow = missesWantedFamily(a4, a6, families) ? failuresInARow + 1 : 0;
        } else {
            onTrouble(failed.reason(), nowNanos);
        }
    }

    /** Takes in the answer for the family that is not preferred. */
    void onFallback(Answer answer) {
        if (!gone && answer.kind() != Answer.Kind.FAILED) {
            List<InetAddress> others = remembered(List.of(), answer);
            pairWith(others.size() == 1 ? others.getFirst() : null);
            ttlSeconds = fallback == null ? ttlSeconds : Math.min(ttlSeconds, ttl(answer));
        }
    }

    /** Makes {@code other} the fallback, if the name has one address and that is of the other family. */
    void pairWith(@Nullable InetAddress other) {
        boolean pair = addresses.size() == 1 && !addresses.getFirst().getClass().isInstance(other);
        fallback = pair ? other : null;
    }

    /** Drops addresses that have failed, if the name is known not to exist. Returns whether there was one. */
    boolean forget(Set<InetAddress> failed) {
        if (!gone || addresses.stream().noneMatch(failed::contains)) {
            return false;
        }
        inherit(addresses.stream().filter(address -> !failed.contains(address)).toList());
        return true;
    }

    /** Whether a query failed whose addresses would have been used. The name works, but is asked for again soon. */
    private static boolean missesWantedFamily(Answer a4, Answer a6, NamePolicy.Families families) {
        return (a4.kind() == Answer.Kind.FAILED && families != NamePolicy.Families.IPV6_FIRST)
                || (a6.kind() == Answer.Kind.FAILED && families != NamePolicy.Families.IPV4_FIRST);
    }

    private void onTrouble(String reason, long nowNanos) {
        if (trouble.isEmpty()) {
            troubleSinceNanos = nowNanos;
        }
        trouble = reason;
        failuresInARow++;
    }

    private static List<InetAddress> remembered(List<InetAddress> before, Answer answer) {
        return switch (answer.kind()) {
            case ADDRESSES ->
                answer.addresses().stream()
                        .filter(NameMemory::ofOneMachine)
                        .distinct()
                        .sorted(NUMERICAL)
                        .toList();
            case NONE -> List.of();
            case FAILED -> before;
        };
    }

    /**
     * Name servers that block a name like to answer 0.0.0.0, which would be this machine. A link-local address is another
     * machine on each link, and in many clouds 169.254.169.254 tells this machine's secrets to whoever asks from it: who
     * controls a name must not be able to send clients there.
     */
    static boolean ofOneMachine(InetAddress address) {
        return !address.isAnyLocalAddress() && !address.isMulticastAddress() && !address.isLinkLocalAddress();
    }

    private List<InetAddress> chosen(NamePolicy.Families families) {
        return switch (families) {
            case IPV4_FIRST -> ipv4.isEmpty() ? ipv6 : ipv4;
            case IPV6_FIRST -> ipv6.isEmpty() ? ipv4 : ipv6;
            case BOTH -> Stream.concat(ipv4.stream(), ipv6.stream()).toList();
        };
    }

    private Answer failedAndUsed(Answer a4, Answer a6) {
        List<Answer> failed = new ArrayList<>();
        if (a4.kind() == Answer.Kind.FAILED && !ipv4.isEmpty()) {
            failed.add(a4);
        }
        if (a6.kind() == Answer.Kind.FAILED && !ipv6.isEmpty()) {
            failed.add(a6);
        }
        return failed.isEmpty() ? null : failed.get(0);
    }

    private static long ttl(Answer answer) {
        return answer.kind() == Answer.Kind.ADDRESSES ? answer.ttlSeconds() : Long.MAX_VALUE;
    }

    /** How long until the name is to be asked for again. */
    Duration untilNext(NamePolicy policy) {
        if (failuresInARow == 0) {
            return boundedTtl(policy);
        }
        int doublings = addresses.isEmpty() ? MAX_DOUBLINGS_WITHOUT_ADDRESS : MAX_DOUBLINGS;
        Duration wait = policy.negativeTtl().multipliedBy(1L << Math.min(failuresInARow - 1, doublings));
        Duration longest = trouble.isEmpty() ? boundedTtl(policy) : policy.maxTtl();
        return wait.compareTo(longest) > 0 ? longest : wait;
    }

    private Duration boundedTtl(NamePolicy policy) {
        Duration ttl = Duration.ofSeconds(ttlSeconds);
        Duration atMost = ttl.compareTo(policy.maxTtl()) > 0 ? policy.maxTtl() : ttl;
        return atMost.compareTo(policy.minTtl()) < 0 ? policy.minTtl() : atMost;
    }

    /** How many addresses of the last answer are above the limit. */
    int leftOut() {
        return leftOut;
    }

    KnownName known() {
        return new KnownName(addresses, trouble, troubleSinceNanos, fallback);
    }

    /**
     * Starts from stored addresses. They go if the first lookup finds that the name has none, because nobody has
     * watched whether another server got them.
     */
    void restore(List<InetAddress> stored) {
        inherit(stored.stream()
                .filter(NameMemory::ofOneMachine)
                .distinct()
                .sorted(NUMERICAL)
                .limit(Names.MAX_ADDRESSES)
                .toList());
        restored = true;
    }

    /** Starts from the addresses that another process knew. */
    void inherit(List<InetAddress> known) {
        addresses = List.copyOf(known);
        fallback = null;
        ipv4 = known.stream().filter(Inet4Address.class::isInstance).toList();
        ipv6 = known.stream()
                .filter(address -> !(address instanceof Inet4Address))
                .toList();
    }
}
