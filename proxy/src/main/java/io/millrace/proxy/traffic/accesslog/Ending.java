package io.millrace.proxy.traffic.accesslog;

/**
 * Who ended an exchange or connection, and in which phase, in two letters that users of HAProxy know.
 *
 * <p>The first: {@code C} and {@code c} the client by closing and by taking too long, {@code S} and {@code s} the backend likewise,
 * {@code P} this node by its rules, {@code R} for want of a resource, {@code I} by a fault of its own, {@code K} for a stop or a disconnect,
 * {@code -} nobody before its time. The second: {@code R} the request was on its way, {@code Q} it waited for an endpoint with room,
 * {@code C} a connection to a backend, {@code H} the head
 * of the answer, {@code D} data, {@code -} it was over.
 */
public final class Ending {

    /** In order, and complete. */
    public static final String COMPLETE = "--";

    /** Who. */
    public enum By {
        CLIENT('C'),
        CLIENT_TIME('c'),
        BACKEND('S'),
        BACKEND_TIME('s'),
        RULES('P'),
        RESOURCES('R'),
        FAULT('I'),
        STOP('K'),
        DISCONNECT('K');

        private final char letter;

        By(char letter) {
            this.letter = letter;
        }

        /** Who ends the traffic of an endpoint that is left, which may be because it is {@code down}. */
        public static By leaving(boolean down) {
            return down ? BACKEND : DISCONNECT;
        }
    }

    /** Whose doing it was that something failed, as meters say it. */
    public enum Side {
        DOWNSTREAM,
        UPSTREAM,
        INTERNAL
    }

    /** When. */
    public enum Phase {
        REQUEST('R'),
        QUEUE('Q'),
        CONNECT('C'),
        ANSWER_HEAD('H'),
        DATA('D');

        private final char letter;

        Phase(char letter) {
            this.letter = letter;
        }
    }

    private static final String[][] WORDS = words();

    private Ending() {}

    private static String[][] words() {
        String[][] words = new String[By.values().length][Phase.values().length];
        for (By by : By.values()) {
            for (Phase phase : Phase.values()) {
                words[by.ordinal()][phase.ordinal()] = "" + by.letter + phase.letter;
            }
        }
        return words;
    }

    public static String of(By by, Phase phase) {
        return WORDS[by.ordinal()][phase.ordinal()];
    }
}
