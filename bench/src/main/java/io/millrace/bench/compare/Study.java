package io.millrace.bench.compare;

import java.util.List;
import java.util.function.Consumer;

/** One thing that is measured of every contender, and what its figures are. */
sealed interface Study permits Study.OnRunning, Study.OnFresh, GoodputStudy, RecoveryStudy {

    /** The name on the command line and in results: lower case, digits and hyphens. */
    String name();

    /** What it is, for a reader of the table. */
    String title();

    /** The door it goes through, which says who can take part. */
    Door door();

    /** What it reports, the one that says most first. */
    List<Figure> figures();

    /** Those of them that Millrace is compared with the best peer by. */
    default List<Figure> compared() {
        return figures().subList(0, 1);
    }

    /** False for those that take part in vain. */
    default boolean suits(Contender contender) {
        return contender.has(door());
    }

    /** A study of proxies that all run at the same time, in turns. */
    non-sealed interface OnRunning extends Study {
        /** Loads the proxy once, so that what is measured is the steady state. */
        void warmUp(Lab lab, Contender contender, Server server);

        /** What must be known before the first run, once all are warm; {@code progress} takes words on what was chosen. */
        default void prepare(Lab lab, Server first, Consumer<String> progress) {}

        /** True for a peer that the warm-up has shown to be too slow to take part. */
        default boolean isTooSlow(Server peer) {
            return false;
        }

        Measured measure(Lab lab, Server server);
    }

    /** A study that starts the proxy itself. */
    non-sealed interface OnFresh extends Study {
        Measured measure(Lab lab, Contender contender);
    }
}
