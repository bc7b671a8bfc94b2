package io.millrace.proxy.net.transfer;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A part of a node that passes sockets or state to a successor process. The old process calls the steps in the order in which they
 * stand here. Until {@link #release}, it must be able to go on as if nothing had happened.
 *
 * <p>Threading: one thread, no worker. No reload runs meanwhile.
 */
@NullMarked
public interface UpgradePart {

    /** Sends what the successor needs for its start, which finds it in its {@link Inheritance}. Changes nothing. */
    default void offer(TransferSink successor) throws IOException {}

    /** In the successor, once it has started: tells the old process what it has taken. That goes to {@link #receive} there. */
    default void reply(TransferSink predecessor) throws IOException {}

    /** Sends further state, which the successor's parts {@link #receive} once it has started. Clients are served meanwhile. */
    default void copy(TransferSink successor) throws IOException {}

    /** Stops taking new clients, and sends what has changed meanwhile. Clients wait in the kernel, so this must be quick. */
    default void pause(TransferSink successor) throws IOException {}

    /** Undoes the earlier steps after the successor has failed. They may have run in part, or not at all. */
    default void resume() {}

    /** The successor serves: closes this process's copies of the sockets, and moves or drains its connections. */
    default void release(TransferSink successor) throws IOException {}

    /** Sends what has come up since the release. Called every 10 to 100 ms until the old process exits. */
    default void whileDraining(TransferSink successor) throws IOException {}

    /** While it drains: serves {@link OldProcess#endConnections}, and returns the count. Empty for another part's request. */
    default Optional<Integer> endConnections(TransferMessage request) {
        return Optional.empty();
    }

    /** The successor has exited: frees the ports that a new start needs. Called once at most. */
    default void onSuccessorExit() {}

    /**
     * Takes a message of the other process after the offer. Descriptors that it does not take are closed.
     *
     * @return false if the message is for another part
     */
    default boolean receive(TransferMessage message) throws IOException {
        return false;
    }
}
