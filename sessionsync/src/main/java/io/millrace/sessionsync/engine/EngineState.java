package io.millrace.sessionsync.engine;

import java.util.List;

/**
 * What an operator is shown of the engine.
 *
 * @param joined whether this node is in a cluster, be it alone
 * @param members the names of all that are reachable, directly or through relays, this node's included, sorted
 * @param views how often that changed
 * @param framesSent frames given to the network
 * @param bytesSent their bytes, without what TLS, TCP and the library add
 * @param framesReceived frames that came
 * @param bytesReceived their bytes
 * @param framesRefused frames for which an outbox had no room: told again later
 * @param framesDropped frames that came, and for which the mailbox had no room: told again by their sender
 * @param queuedBytes bytes in outboxes and mailbox
 * @param messagesRefused messages of types that members have no need to send, and garbage
 * @param strangersRefused connections that were closed since they showed no good certificate in time, or were too many at once
 * @param failures turns and frames that ended with an error of this program
 */
public record EngineState(
        boolean joined,
        List<String> members,
        long views,
        long framesSent,
        long bytesSent,
        long framesReceived,
        long bytesReceived,
        long framesRefused,
        long framesDropped,
        long queuedBytes,
        long messagesRefused,
        long strangersRefused,
        long failures) {

    public EngineState {
        members = List.copyOf(members);
    }
}
