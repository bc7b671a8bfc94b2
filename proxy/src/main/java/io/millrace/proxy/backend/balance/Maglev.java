package io.millrace.proxy.backend.balance;

/**
 * Maglev consistent hashing with bounded loads: a key keeps its index as long as that is there and not overloaded, and then goes
 * on in a sequence of its own.
 *
 * <p>Everyday picture: everybody has a regular table; when it is full one goes to one's second choice, which is another one for each guest of
 * that table.
 *
 * <p>Threading: one event loop. Time: O(1) while indexes are eligible and have room, whatever their number.
 * <br>Why a sequence for each key, and not the next slot: the keys of an index that is lost or full are shared by all others, and do not all
 * go to its neighbour.
 */
public final class Maglev implements Balancer {

    /** Steps of a key's sequence, 32: with a fifth of the indexes having room, one in a thousand finds none of them. */
    private static final int MAX_STEPS = 32;

    private final HashMembers members;
    private final MaglevTable table;
    private final LoadBound bound;

    /**
     * @param loads what is bounded; null for no bound
     * @param factor of the share, at least 1
     */
    public Maglev(HashMembers members, MaglevTable table, Loads loads, double factor) {
        this.members = members;
        this.table = table;
        this.bound = new LoadBound(members, loads, factor);
    }

    @Override
    public int pick(Candidates candidates, long key) {
        if (members.size() == 0) {
            return -1;
        }
        bound.refresh();
        int picked = search(candidates, key, true);
        return picked >= 0 ? picked : search(candidates, key, false);
    }

    private int search(Candidates candidates, long key, boolean bounded) {
        for (int step = 0; step < MAX_STEPS; step++) {
            int position = table.position(HashKey.step(key, step));
            if (tryTake(position, candidates, bounded)) {
                return members.indexes[position];
            }
        }
        int from = HashKey.below(members.size(), HashKey.step(key, MAX_STEPS));
        for (int after = 0; after < members.size(); after++) {
            int position = (from + after) % members.size();
            if (tryTake(position, candidates, bounded)) {
                return members.indexes[position];
            }
        }
        return -1;
    }

    private boolean tryTake(int position, Candidates candidates, boolean bounded) {
        if (bounded && !bound.room(position) || !candidates.tryTake(members.indexes[position])) {
            return false;
        }
        bound.took(position);
        return true;
    }

    @Override
    public int draw(Candidates candidates, long key) {
        return pick(candidates, key);
    }
}
