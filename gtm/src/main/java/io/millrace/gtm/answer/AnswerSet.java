package io.millrace.gtm.answer;

import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.gtm.zone.DnsNames;
import io.millrace.gtm.zone.ServiceAnswer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The addresses that answers are drawn from. An answer holds one address of the weighted pools, chosen by weight, and
 * the addresses of the other pools, rotated and capped. Of host names it holds exactly one.
 *
 * <p>For a list with weights between its pools, the set has one part for each pool. An answer comes from one part.
 */
@NullMarked
public final class AnswerSet {
    static final AnswerSet EMPTY = new AnswerSet(List.of());

    /** Odd, so that multiplying by it gives a part random bits that do not depend on why it was drawn. */
    private static final long REMIX = 0x9e3779b97f4a7c15L;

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

    private final List<AnswerSet> parts;
    private final byte[][] data;
    /** The running total of the weights of the parts, if any, else of the members of which one is drawn. */
    private final int[] weightTotals;

    private final boolean cname;
    private final int rotatedPerAnswer;

    AnswerSet(List<Member> candidates) {
        parts = List.of();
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

    /** Each part has members, all of one pool, and a positive weight. */
    AnswerSet(List<AnswerSet> parts, List<Integer> weights) {
        this.parts = List.copyOf(parts);
        members = parts.stream().flatMap(part -> part.members.stream()).toList();
        weightTotals = new int[weights.size()];
        Arrays.setAll(weightTotals, i -> weights.get(i) + (i == 0 ? 0 : weightTotals[i - 1]));
        data = EMPTY.data;
        cname = parts.get(0).cname;
        rotatedPerAnswer = 0;
    }

    public List<Member> members() {
        return members;
    }

    /** The members' addresses or host names. */
    public List<String> texts() {
        return members.stream()
                .map(member -> member.address().text())
                .distinct()
                .toList();
    }

    public boolean isEmpty() {
        return members.isEmpty();
    }

    /** Whether the members are host names, which are answered as a CNAME. */
    public boolean isCname() {
        return cname;
    }

    /** Whether each answer comes from one pool, which is drawn by weight. */
    boolean drawsPool() {
        return !parts.isEmpty();
    }

    /** The texts of the members that {@link #fill} chooses for the same random bits. */
    List<String> choose(long random) {
        if (drawsPool()) {
            return parts.get(draw(random)).choose(random * REMIX);
        }
        return IntStream.range(0, answerSize())
                .mapToObj(i -> members.get(memberAt(i, random)).address().text())
                .toList();
    }

    /** Does not allocate. */
    void fill(ServiceAnswer answer, long random) {
        if (isEmpty()) {
            return;
        }
        if (drawsPool()) {
            parts.get(draw(random)).fill(answer, random * REMIX);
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

    /** Each pool's share of the clients, if they pick evenly from an answer. */
    Map<String, Double> poolShares() {
        Map<String, Double> shares = new LinkedHashMap<>();
        if (drawsPool()) {
            for (int i = 0; i < parts.size(); i++) {
                double weight = weightTotals[i] - (i == 0 ? 0 : weightTotals[i - 1]);
                shares.put(parts.get(i).members.get(0).pool().name(), weight / weightTotals[parts.size() - 1]);
            }
        } else {
            for (int i = 0; i < members.size(); i++) {
                shares.merge(members.get(i).pool().name(), share(i), Double::sum);
            }
        }
        return shares;
    }

    private double share(int index) {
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
            return draw(random);
        }
        int rotated = data.length - weighted;
        int index = scale((int) random, rotated) + position;
        return weighted + (index >= rotated ? index - rotated : index);
    }

    /** An index of {@code weightTotals}, chosen by weight. */
    private int draw(long random) {
        int total = weightTotals[weightTotals.length - 1];
        int found = Arrays.binarySearch(weightTotals, 1 + scale((int) (random >>> 32), total));
        return found >= 0 ? found : -found - 1;
    }

    /** Maps 32 random bits evenly to 0..bound-1, without a division. */
    private static int scale(int random, int bound) {
        return (int) ((Integer.toUnsignedLong(random) * bound) >>> 32);
    }
}
