package io.millrace.gtm.answer;

import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.gtm.zone.DnsNames;
import io.millrace.gtm.zone.ServiceAnswer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The addresses that answers are drawn from. An answer holds one address of the weighted pools, chosen by weight, and
 * the addresses of the other pools, rotated and capped. Of host names it holds exactly one.
 */
@NullMarked
public final class AnswerSet {
    static final AnswerSet EMPTY = new AnswerSet(List.of());

    /** An address with the pool that it comes from. */
    public record Member(AddressPool pool, PoolAddress address) {

        /** An address of weight 0 is a member only when it is forced online, or when nothing else is left. */
        public int weight() {
            return pool.weighted() ? Math.max(1, address.weight()) : 1;
        }

        private byte[] toWire() {
            InetAddress ip = address.ip();
            return ip == null ? DnsNames.toWire(address.text()) : ip.getAddress();
        }
    }

    /** The members of which one is drawn come first, then those that are rotated. */
    private final List<Member> members;

    private final byte[][] data;
    /** The running total of the weights of the members of which one is drawn. */
    private final int[] weightTotals;

    private final boolean cname;
    private final int rotatedPerAnswer;

    AnswerSet(List<Member> candidates) {
        List<Member> ordered = new ArrayList<>();
        List<Member> rotated = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        int cap = ServiceAnswer.MAX_ADDRESSES;
        for (Member member : candidates) {
            if (seen.add(member.address().text())) {
                (member.pool().weighted() || member.address().isHostName() ? ordered : rotated).add(member);
                cap = Math.min(cap, member.pool().maxAddresses());
            }
        }
        weightTotals = new int[ordered.size()];
        int total = 0;
        for (int i = 0; i < weightTotals.length; i++) {
            total += ordered.get(i).weight();
            weightTotals[i] = total;
        }
        rotatedPerAnswer = Math.min(rotated.size(), ordered.isEmpty() ? cap : cap - 1);
        ordered.addAll(rotated);
        members = List.copyOf(ordered);
        data = new byte[members.size()][];
        Arrays.setAll(data, i -> members.get(i).toWire());
        cname = !members.isEmpty() && members.get(0).address().isHostName();
    }

    public List<Member> members() {
        return members;
    }

    /** The members' addresses or host names. */
    public List<String> texts() {
        return members.stream().map(member -> member.address().text()).toList();
    }

    public boolean isEmpty() {
        return data.length == 0;
    }

    /** Whether the members are host names, which are answered as a CNAME. */
    public boolean isCname() {
        return cname;
    }

    /** The texts of the members that {@link #fill} chooses for the same random bits. */
    List<String> choose(long random) {
        return IntStream.range(0, answerSize())
                .mapToObj(i -> members.get(memberAt(i, random)).address().text())
                .toList();
    }

    /** Does not allocate. */
    void fill(ServiceAnswer answer, long random) {
        if (isEmpty()) {
            return;
        }
        int first = memberAt(0, random);
        answer.setAddressPool(members.get(first).pool().name());
        if (cname) {
            answer.setCname(data[first]);
            return;
        }
        answer.addAddress(data[first]);
        for (int i = 1, size = answerSize(); i < size; i++) {
            answer.addAddress(data[memberAt(i, random)]);
        }
    }

    /** The part of the clients that use the member at {@code index}, if they pick evenly from an answer. */
    double share(int index) {
        int weighted = weightTotals.length;
        double perAnswer = index < weighted
                ? (double) members.get(index).weight() / weightTotals[weighted - 1]
                : (double) rotatedPerAnswer / (data.length - weighted);
        return perAnswer / answerSize();
    }

    private int answerSize() {
        return Math.min(1, weightTotals.length) + rotatedPerAnswer;
    }

    private int memberAt(int position, long random) {
        int weighted = weightTotals.length;
        if (weighted > 0 && position == 0) {
            int found = Arrays.binarySearch(weightTotals, 1 + scale((int) (random >>> 32), weightTotals[weighted - 1]));
            return found >= 0 ? found : -found - 1;
        }
        int rotated = data.length - weighted;
        int index = scale((int) random, rotated) + position;
        return weighted + (index >= rotated ? index - rotated : index);
    }

    /** Maps 32 random bits evenly to 0..bound-1, without a division. */
    private static int scale(int random, int bound) {
        return (int) ((Integer.toUnsignedLong(random) * bound) >>> 32);
    }
}
