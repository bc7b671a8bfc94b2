package io.millrace.sessionsync.gossip;

import io.millrace.sessionsync.cluster.Cluster;
import io.millrace.sessionsync.cluster.Member;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The direct links of a node. No method blocks. */
@NullMarked
public interface Network extends Cluster {

    /** The nodes whose address is known, whether or not their links work. The list never changes. */
    List<Member> contacts();

    /** Adds a contact. The network forgets one that stays silent unless this call is repeated. */
    void connect(Member member, InetSocketAddress address);
}
