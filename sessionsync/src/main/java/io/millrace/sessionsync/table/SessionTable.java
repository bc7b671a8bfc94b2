package io.millrace.sessionsync.table;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.clock.VersionFilter;
import io.millrace.sessionsync.key.KeyKind;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * The sessions of one kind, of this node and of the others: key, endpoint, version of the assignment, when last seen.
 *
 * <p>Two nodes that have been told the same, in any order and however often, have the same assignments: of two assignments of a key
 * the one with the later version stays; of two of one version that of the greater origin, then endpoint, then the one that voids.
 *
 * <p>Threading: one thread calls everything here; others look up through a {@link SessionReader}.
 * <br>Time: steady nanoseconds for ages, wall milliseconds for versions. The thread calls {@link #sweep} all the time.
 * <br>Limits: {@link TableShape#maximumEntries}; an entry of this node or of a change elsewhere then takes the place of one
 * nearby that was not used lately (counted), one brought by a repair gets {@link Change#NO_ROOM}.
 * <br>Why those leave first whose client has not returned: whoever makes up keys uses each of them once, and would push out the
 * clients who pause.
 */
public final class SessionTable {

    /* Of so many entries that stand together the one leaves that was seen longest ago, among those whose client has not returned. */
    private static final int EVICTION_SAMPLE = 8;

    /* So many are looked at for one whose client has not: so a flood of new keys keeps to a tenth of a table that was full already. */
    private static final int EVICTION_SEARCH = 64;

    /* More than any age. */
    private static final int NOT_RETURNED = 1 << 24;

    private static final int PREFETCH_ENTRIES = 32;
    private static final int MOST_SHARD_BITS = 8;
    private static final int SWEEP_SHARE_OF_IDLE = 16;
    private static final VarHandle SIZE;

    static {
        try {
            SIZE = MethodHandles.lookup().findVarHandle(SessionTable.class, "size", long.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final TableShape shape;
    private final Voids voids;
    private final HybridClock clock;
    private final int origin;
    private final Ages ages;
    private final Digest digest;
    private final Pages pages;
    private final int[] places = new int[PREFETCH_ENTRIES];
    private final Shard[] shards;
    private final int shardBits;
    private final boolean wide;
    private volatile SessionTable successor;
    private long size;
    private int fullestShard;
    private long evictions;
    private long overfullLeaves;
    private int sweptShard;
    private int sweptSlot;
    private long sweptAtNanos;
    private boolean sweeping;
    private boolean yielding;

    /** An empty table of the node {@code origin}, which shares voids and the clock with other tables and grows at that pace. */
    public SessionTable(TableShape shape, Voids voids, HybridClock clock, int origin, Pace pace) {
        this.shape = shape;
        this.voids = voids;
        this.clock = clock;
        this.origin = origin & 0xffff;
        this.ages = new Ages(shape);
        this.digest = new Digest(shape.leafBits());
        this.wide = shape.kind().wide();
        this.shardBits = Math.min(MOST_SHARD_BITS, shape.leafBits());
        this.pages = new Pages(Slots.stride(wide), TableMemory.OF_PROCESS, pace);
        this.shards = new Shard[1 << shardBits];
        for (int i = 0; i < shards.length; i++) {
            shards[i] = new Shard(pages, pace, wide, shardBits, shape.maximumEntries() / shards.length);
        }
    }

    /** What the nodes agreed on about this table. */
    public TableShape shape() {
        return shape;
    }

    /** A look-up for one more thread. */
    public SessionReader newReader() {
        return new SessionReader(this);
    }

    /** Another table has taken the place of this one, which nobody writes any more: all readers go on there. */
    public void succeededBy(SessionTable next) {
        successor = next;
    }

    /** Null as long as this table is in force. Any thread. */
    SessionTable successorOrNull() {
        return successor;
    }

    /**
     * Whether what is assigned here from now on gives way to all that other nodes assigned, also if that was earlier: for a table that
     * may lack sessions which the others have.
     */
    public void yielding(boolean now) {
        yielding = now;
    }

    /** Assigns a key to an endpoint, which is no more than a use where it is assigned to it already. */
    public Change assign(long hi, long lo, long endpoint, long nowNanos, long wallMillis) {
        return assign(hi, lo, endpoint, true, nowNanos, wallMillis);
    }

    /** The same for a key that has no session; one that has keeps it. */
    public Change bind(long hi, long lo, long endpoint, long nowNanos, long wallMillis) {
        return assign(hi, lo, endpoint, false, nowNanos, wallMillis);
    }

    private Change assign(long hi, long lo, long endpoint, boolean anew, long nowNanos, long wallMillis) {
        if (!holds(hi, lo) || endpoint == 0) {
            return Change.REFUSED;
        }
        long hash = hash(hi, lo);
        Shard shard = shard(hash);
        int slot = shard.slot(hash, hi, lo);
        boolean known = !shard.empty(slot);
        boolean same = known && shard.get(slot, Slots.ENDPOINT) == endpoint;
        if (known && (same || !anew) && live(shard, slot, nowNanos)) {
            return same ? used(shard, slot, ages.seenTick(nowNanos)) : Change.NONE;
        }
        long seen = Math.max(known ? shard.get(slot, Slots.VERSION) : -1, voids.upTo(endpoint));
        long version = yielding ? seen + 1 : clock.after(seen, wallMillis);
        return put(slot, hash, hi, lo, version, endpoint, mark(false, nowNanos), nowNanos);
    }

    /** Makes the assignment of a key one of this node with {@code version}, if that is later than its own. */
    public Change reassert(long hi, long lo, long version) {
        long hash = hash(hi, lo);
        Shard shard = shard(hash);
        int slot = shard.slot(hash, hi, lo);
        if (shard.empty(slot) || shard.get(slot, Slots.VERSION) >= version) {
            return Change.NONE;
        }
        long meta = shard.get(slot, Slots.META);
        long own = Meta.of(origin, Meta.voided(meta), Meta.returned(meta), Meta.seen(meta), Meta.born(meta));
        replace(shard, slot, hash, version, shard.get(slot, Slots.ENDPOINT), own);
        return Change.REPLACED;
    }

    /** Voids one session, of whichever endpoint; also a ghost, which another node may hold for alive. */
    public Change voidKey(long hi, long lo, long nowNanos, long wallMillis) {
        if (!holds(hi, lo)) {
            return Change.REFUSED;
        }
        long hash = hash(hi, lo);
        Shard shard = shard(hash);
        int slot = shard.slot(hash, hi, lo);
        if (shard.empty(slot) || gone(shard, slot, nowNanos) || Meta.voided(shard.get(slot, Slots.META))) {
            return Change.NONE;
        }
        long version = clock.after(shard.get(slot, Slots.VERSION), wallMillis);
        replace(shard, slot, hash, version, shard.get(slot, Slots.ENDPOINT), mark(true, nowNanos));
        return Change.REPLACED;
    }

    /**
     * Takes in what another node told; quickest when entries are taken in their order.
     *
     * @param evict whether another entry may have to leave for it
     */
    public Change merge(Entries entries, int index, boolean evict, long nowNanos, long wallMillis) {
        if (index % PREFETCH_ENTRIES == 0) {
            prefetch(entries, index);
        }
        long hi = entries.hi(index);
        long lo = entries.lo(index);
        long version = entries.version(index);
        long endpoint = entries.endpoint(index);
        boolean voided = entries.voided(index);
        if (!holds(hi, lo) || endpoint == 0) {
            return Change.REFUSED;
        }
        if (!HybridClock.credible(version, wallMillis)) {
            return Change.AHEAD;
        }
        clock.onSeen(version, wallMillis);
        if (!Ages.live(voided, entries.seenAge(index), entries.bornAge(index))
                || !voided && version <= voids.upTo(endpoint)) {
            return Change.DEAD;
        }
        long seenTick = ages.seenTick(nowNanos) - entries.seenAge(index);
        long bornTick = ages.bornTick(nowNanos) - entries.bornAge(index);
        long meta = Meta.of(entries.origin(index), voided, entries.returned(index), seenTick, bornTick);
        long hash = hash(hi, lo);
        Shard shard = shard(hash);
        int slot = shard.slot(hash, hi, lo);
        if (!shard.empty(slot)) {
            return meet(shard, slot, hash, version, endpoint, meta, nowNanos);
        }
        if (full() && !evict) {
            return Change.NO_ROOM;
        }
        return put(slot, hash, hi, lo, version, endpoint, meta, nowNanos);
    }

    /** Adds the entry of a key to {@code into}, as others are told it; whether there is one that counts and room for it. */
    public boolean copy(long hi, long lo, Entries into, long nowNanos) {
        long hash = hash(hi, lo);
        Shard shard = shard(hash);
        int slot = shard.slot(hash, hi, lo);
        return !shard.empty(slot) && copy(shard, slot, into, nowNanos);
    }

    /** Adds all entries of a bucket to {@code into}; what has no room there is left out and counted. */
    public void copyLeaf(int leaf, Entries into, long nowNanos) {
        long first = (long) leaf << 64 - shape.leafBits();
        long last = first | -1L >>> shape.leafBits();
        Shard shard = shard(first);
        int end = shard.home(last);
        boolean past = false;
        int slot = shard.home(first);
        for (int i = 0; i < shard.capacity(); i++) {
            past |= slot == end;
            if (shard.empty(slot)) {
                if (past) {
                    return;
                }
            } else if (digest.leaf(hash(shard, slot)) == leaf && !copy(shard, slot, into, nowNanos) && into.full()) {
                overfullLeaves++;
                return;
            }
            slot = shard.next(slot);
        }
    }

    /**
     * Removes some of the entries that are gone: as many slots are looked at as the time since the last call asks for, so that
     * each is looked at four times in the quarter of the lifetime in which it is a ghost.
     */
    public void sweep(long nowNanos) {
        if (!sweeping) {
            sweeping = true;
            sweptAtNanos = nowNanos;
            return;
        }
        long round = shape.idleMillis() * 1_000_000 / SWEEP_SHARE_OF_IDLE;
        long slots = 0;
        for (Shard shard : shards) {
            slots += shard.capacity();
        }
        double share = Math.min(1, (double) (nowNanos - sweptAtNanos) / round);
        long budget = (long) (slots * share);
        if (budget > 0) {
            sweptAtNanos = nowNanos;
            for (long i = 0; i < budget; i++) {
                sweepSlot(nowNanos);
            }
        }
    }

    /** Receives the key of an entry. */
    public interface KeyConsumer {
        void accept(long hi, long lo);
    }

    /**
     * Removes all entries that are gone, and shows the clock the versions of the rest, except the {@code wrong} ones.
     */
    public void sweepAll(VersionFilter wrong, long nowNanos, long wallMillis) {
        for (Shard shard : shards) {
            for (int slot = 0; slot < shard.capacity(); slot++) {
                while (!shard.empty(slot) && gone(shard, slot, nowNanos)) {
                    remove(shard, slot);
                }
                if (!shard.empty(slot) && !matches(wrong, shard, slot)) {
                    clock.onSeen(shard.get(slot, Slots.VERSION), wallMillis);
                }
            }
        }
    }

    /** Gives the {@code wrong} entries another version, which may be lower. */
    public void restamp(VersionFilter wrong, long version, KeyConsumer onChange) {
        for (Shard shard : shards) {
            for (int slot = 0; slot < shard.capacity(); slot++) {
                if (!shard.empty(slot) && matches(wrong, shard, slot)) {
                    long endpoint = shard.get(slot, Slots.ENDPOINT);
                    replace(shard, slot, hash(shard, slot), version, endpoint, shard.get(slot, Slots.META));
                    onChange.accept(shard.get(slot, Slots.HI), shard.get(slot, Slots.LO));
                }
            }
        }
    }

    private static boolean matches(VersionFilter filter, Shard shard, int slot) {
        return filter.matches(shard.get(slot, Slots.VERSION), Meta.origin(shard.get(slot, Slots.META)));
    }

    /** The sum over all entries, equal on two nodes whose tables agree. Any thread; what is changing may be half in it. */
    public long root() {
        return digest.root();
    }

    /** The sum over a group of buckets. */
    public long mid(int index) {
        return digest.mid(index);
    }

    /** The sum over a bucket. */
    public long leaf(int index) {
        return digest.leaf(index);
    }

    /** The number of entries, ghosts and marks of voided ones included. Any thread. */
    public long size() {
        return (long) SIZE.getOpaque(this);
    }

    /** Whether there is room for no more. */
    public boolean full() {
        return size >= shape.maximumEntries();
    }

    /** How many entries had to leave before their time because the table was full. */
    public long evictions() {
        return evictions;
    }

    /** The memory of the slots, in bytes. */
    public long memoryBytes() {
        return pages.bytes();
    }

    Voids voids() {
        return voids;
    }

    /** The hash by which a key has its place, in the table and among nodes. */
    public long hash(long hi, long lo) {
        return Shard.hash(hi, lo, wide);
    }

    Shard shard(long hash) {
        return shards[(int) (hash >>> 64 - shardBits)];
    }

    private void prefetch(Entries entries, int from) {
        int end = Math.min(entries.size(), from + PREFETCH_ENTRIES);
        for (int i = from; i < end; i++) {
            long hash = hash(entries.hi(i), entries.lo(i));
            places[i - from] = shard(hash).homePlace(hash);
        }
        pages.prefetch(places, end - from);
    }

    private boolean holds(long hi, long lo) {
        KeyKind kind = shape.kind();
        return kind.holds(hi, lo);
    }

    private long mark(boolean voided, long nowNanos) {
        return Meta.of(origin, voided, false, ages.seenTick(nowNanos), ages.bornTick(nowNanos));
    }

    /* The rule of merging, for a key that has an entry. One that was not swept yet counts as none. */
    private Change meet(Shard shard, int slot, long hash, long version, long endpoint, long meta, long nowNanos) {
        if (gone(shard, slot, nowNanos)) {
            replace(shard, slot, hash, version, endpoint, meta);
            return Change.ADDED;
        }
        long mine = shard.get(slot, Slots.META);
        int order = compare(shard, slot, version, endpoint, meta);
        long nowTick = ages.seenTick(nowNanos);
        long seenTick = nowTick - Math.min(Meta.seenAge(meta, nowTick), Meta.seenAge(mine, nowTick));
        if (order > 0) {
            replace(shard, slot, hash, version, endpoint, Meta.withSeen(meta, seenTick));
            return Change.REPLACED;
        }
        if (order == 0) {
            elder(shard, slot, meta, nowNanos);
        }
        if (order == 0 && Meta.returned(meta) && !Meta.returned(mine)) {
            return returned(shard, slot, seenTick);
        }
        if (Meta.seenAge(mine, seenTick) < Ages.WORTH_BELIEVING) {
            return Change.NONE;
        }
        shard.setMeta(slot, Meta.withSeen(shard.get(slot, Slots.META), seenTick));
        return Change.SEEN;
    }

    /* Greater than 0 when what came takes precedence. */
    private static int compare(Shard shard, int slot, long version, long endpoint, long meta) {
        int order = Long.compare(version, shard.get(slot, Slots.VERSION));
        if (order != 0) {
            return order;
        }
        long mine = shard.get(slot, Slots.META);
        order = Integer.compare(Meta.origin(meta), Meta.origin(mine));
        if (order != 0) {
            return order;
        }
        order = Long.compare(endpoint, shard.get(slot, Slots.ENDPOINT));
        return order != 0 ? order : Boolean.compare(Meta.voided(meta), Meta.voided(mine));
    }

    private static Change used(Shard shard, int slot, long nowTick) {
        long mine = shard.get(slot, Slots.META);
        boolean told = Ages.worthTelling(Meta.returned(mine), Meta.seenAge(mine, nowTick));
        return told ? returned(shard, slot, nowTick) : Change.NONE;
    }

    private static Change returned(Shard shard, int slot, long seenTick) {
        shard.setMeta(slot, Meta.withReturned(Meta.withSeen(shard.get(slot, Slots.META), seenTick)));
        return Change.SEEN;
    }

    /* Of two ages of one assignment the greater is the truer: the way of a message is missing in the lesser. */
    private void elder(Shard shard, int slot, long meta, long nowNanos) {
        long mine = shard.get(slot, Slots.META);
        long nowTick = ages.bornTick(nowNanos);
        int age = Meta.bornAge(meta, nowTick);
        if (age > Meta.bornAge(mine, nowTick)) {
            shard.setMeta(slot, Meta.withBorn(mine, nowTick - age));
        }
    }

    /* The slot is that which the shard has just told for the key. */
    private Change put(int slot, long hash, long hi, long lo, long version, long endpoint, long meta, long nowNanos) {
        Shard shard = shard(hash);
        if (!shard.empty(slot)) {
            replace(shard, slot, hash, version, endpoint, meta);
            return Change.REPLACED;
        }
        int vacant = slot;
        if (full()) {
            evict(hash, nowNanos);
            vacant = shard.slot(hash, hi, lo);
        }
        int added = shard.add(vacant, hash, hi, lo, fullestShard);
        fullestShard = Math.max(fullestShard, shard.size());
        shard.set(added, version, endpoint, meta);
        digest.add(hash, Digest.fingerprint(hash, version, endpoint, meta));
        SIZE.setOpaque(this, size + 1);
        return Change.ADDED;
    }

    private void replace(Shard shard, int slot, long hash, long version, long endpoint, long meta) {
        digest.add(hash, Digest.fingerprint(hash, version, endpoint, meta) - fingerprint(shard, slot, hash));
        shard.set(slot, version, endpoint, meta);
    }

    private void remove(Shard shard, int slot) {
        long hash = hash(shard, slot);
        digest.add(hash, -fingerprint(shard, slot, hash));
        shard.remove(slot);
        SIZE.setOpaque(this, size - 1);
    }

    private void evict(long hash, long nowNanos) {
        long nowTick = ages.seenTick(nowNanos);
        int index = (int) (hash >>> 64 - shardBits);
        int slot = shards[index].home(hash);
        Shard from = null;
        int victim = 0;
        int highest = -1;
        int met = 0;
        while (met < size && met < (highest >= NOT_RETURNED ? EVICTION_SAMPLE : EVICTION_SEARCH)) {
            Shard shard = shards[index];
            if (!shard.empty(slot)) {
                met++;
                int rank = evictionRank(shard.get(slot, Slots.META), nowTick);
                if (rank > highest) {
                    highest = rank;
                    from = shard;
                    victim = slot;
                }
            }
            slot = shard.next(slot);
            index = slot == 0 ? index + 1 & shards.length - 1 : index;
        }
        remove(from, victim);
        evictions++;
    }

    /* The highest leaves first. */
    private static int evictionRank(long meta, long nowTick) {
        int age = Meta.seenAge(meta, nowTick);
        return Meta.returned(meta) || Meta.voided(meta) ? age : NOT_RETURNED + age;
    }

    private void sweepSlot(long nowNanos) {
        Shard shard = shards[sweptShard];
        if (!shard.empty(sweptSlot) && gone(shard, sweptSlot, nowNanos)) {
            remove(shard, sweptSlot);
        } else if (++sweptSlot == shard.capacity()) {
            sweptSlot = 0;
            sweptShard = (sweptShard + 1) % shards.length;
        }
    }

    private boolean gone(Shard shard, int slot, long nowNanos) {
        long meta = shard.get(slot, Slots.META);
        int seenAge = Meta.seenAge(meta, ages.seenTick(nowNanos));
        int bornAge = Meta.bornAge(meta, ages.bornTick(nowNanos));
        return Ages.gone(Meta.voided(meta), seenAge, bornAge) || isVoid(shard, slot);
    }

    private boolean isVoid(Shard shard, int slot) {
        return !Meta.voided(shard.get(slot, Slots.META))
                && shard.get(slot, Slots.VERSION) <= voids.upTo(shard.get(slot, Slots.ENDPOINT));
    }

    /* Whether it is a session, not the mark of one, and counts. */
    private boolean live(Shard shard, int slot, long nowNanos) {
        long meta = shard.get(slot, Slots.META);
        int seenAge = Meta.seenAge(meta, ages.seenTick(nowNanos));
        int bornAge = Meta.bornAge(meta, ages.bornTick(nowNanos));
        return !Meta.voided(meta) && Ages.live(false, seenAge, bornAge) && !isVoid(shard, slot);
    }

    private boolean copy(Shard shard, int slot, Entries into, long nowNanos) {
        long meta = shard.get(slot, Slots.META);
        boolean voided = Meta.voided(meta);
        int seenAge = Meta.seenAge(meta, ages.seenTick(nowNanos));
        int bornAge = Meta.bornAge(meta, ages.bornTick(nowNanos));
        if (!Ages.live(voided, seenAge, bornAge) || isVoid(shard, slot)) {
            return false;
        }
        long version = shard.get(slot, Slots.VERSION);
        if (!into.add(shard.get(slot, Slots.HI), shard.get(slot, Slots.LO), version, shard.get(slot, Slots.ENDPOINT))) {
            return false;
        }
        into.describe(Meta.origin(meta), voided, Meta.returned(meta), seenAge, bornAge);
        return true;
    }

    private long hash(Shard shard, int slot) {
        return hash(shard.get(slot, Slots.HI), shard.get(slot, Slots.LO));
    }

    private static long fingerprint(Shard shard, int slot, long hash) {
        return Digest.fingerprint(
                hash, shard.get(slot, Slots.VERSION), shard.get(slot, Slots.ENDPOINT), shard.get(slot, Slots.META));
    }
}
