package io.millrace.sessionsync.table;

/**
 * Look-ups of one thread in a table that another one writes.
 *
 * <p>Threading: one thread, such as an event loop. Takes no lock and allocates nothing; what it finds is kept until the next
 * look-up. Once another table has taken the place of its own it looks there.
 */
public final class SessionReader {

    private SessionTable table;
    private Ages ages;
    private final long[] slot = new long[Slots.HI + 1];
    private boolean worthTelling;

    SessionReader(SessionTable table) {
        this.table = table;
        this.ages = new Ages(table.shape());
    }

    /** The endpoint a key is assigned to at {@code nowNanos}, 0 when there is no session that counts. */
    public long endpoint(long hi, long lo, long nowNanos) {
        follow();
        long hash = table.hash(hi, lo);
        if (!table.shard(hash).find(hash, hi, lo, slot)) {
            return 0;
        }
        long meta = slot[Slots.META];
        int seenAge = Meta.seenAge(meta, ages.seenTick(nowNanos));
        int bornAge = Meta.bornAge(meta, ages.bornTick(nowNanos));
        long endpoint = slot[Slots.ENDPOINT];
        if (Meta.voided(meta)
                || !Ages.live(false, seenAge, bornAge)
                || slot[Slots.VERSION] <= table.voids().upTo(endpoint)) {
            return 0;
        }
        worthTelling = Ages.worthTelling(Meta.returned(meta), seenAge);
        return endpoint;
    }

    private void follow() {
        for (SessionTable next = table.successorOrNull(); next != null; next = table.successorOrNull()) {
            table = next;
            ages = new Ages(next.shape());
        }
    }

    /** Whether the last use that was told of the session just found is so old that this one has to be told as well. */
    public boolean worthTelling() {
        return worthTelling;
    }
}
