package io.millrace.proxy.backend.balance;

/**
 * One algorithm with its state: whose turn it is among the indexes that it was made for.
 *
 * <p>Threading: one event loop; what several share is made once and immutable ({@link WeightGroups}, {@link HashMembers},
 * {@link MaglevTable}).
 * <br>Limits: neither call allocates.
 */
public interface Balancer {

    /**
     * The index to use next among the eligible ones, taken, or -1 when there is none.
     *
     * @param key of the client or of what it asks for, see {@link HashKey}; only those that hash look at it
     */
    int pick(Candidates candidates, long key);

    /** Any one of the eligible ones, taken, without using up anybody's turn; -1 when there is none. */
    int draw(Candidates candidates, long key);
}
