package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.SessionReader;
import io.millrace.sessionsync.table.TableShape;
import java.util.List;
import java.util.Set;

/** One node of a simulation in one of its lives. */
final class SimulatedNode {

    static final long EPOCH_MILLIS = 1_800_000_000_000L;

    final int index;
    final Member member;
    final Replica replica;
    final Publisher publisher;
    final SessionReader reader;
    long wallOffsetMillis;
    Set<Member> view = null;

    SimulatedNode(Simulation in, int index, long incarnation, List<TableShape> tables, int logChanges) {
        this.index = index;
        this.member = new Member("node-" + index, incarnation);
        Settings settings = new Settings(member, tables, logChanges, 1_000_000_000L, 10_000_000_000L, incarnation);
        this.replica =
                new Replica(settings, (to, lane, frame) -> in.send(this, to, frame), record -> {}, Pace.UNBROKEN);
        this.publisher = replica.newPublisher(1 << 10);
        this.reader = replica.tableOrNull(1).newReader();
    }

    long wallMillis(long nowNanos) {
        return EPOCH_MILLIS + nowNanos / 1_000_000 + wallOffsetMillis;
    }

    long endpoint(long key, long nowNanos) {
        return reader.endpoint(0, key, nowNanos);
    }
}
