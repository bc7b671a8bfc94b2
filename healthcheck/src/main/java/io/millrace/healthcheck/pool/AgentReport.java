package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The sum of an agent's replies. A reply changes only what it names.
 *
 * <p>Spec: {@code agent-check} in HAProxy's configuration manual.
 *
 * @param percent of the endpoint's weight, 0..{@value #MAX_PERCENT}
 * @param description the agent's own text; empty for none
 * @param ignored the first word of the last reply that has no effect; empty for none
 */
@NullMarked
public record AgentReport(int percent, AdminState state, boolean down, String description, String ignored) {

    public static final int FULL_PERCENT = 100;

    /** What raises a weight of 1 to the highest weight. */
    static final int MAX_PERCENT = AdminOverride.MAX_WEIGHT * FULL_PERCENT;

    /** That of an agent that has not replied. */
    public static final AgentReport INITIAL = new AgentReport(FULL_PERCENT, AdminState.READY, false, "", "");

    private static final Pattern PERCENT = Pattern.compile("[0-9]{1,9}%");
    private static final Pattern MAXCONN = Pattern.compile("(?i)maxconn:[0-9]+");

    /** This report after a reply, whose words are separated by spaces; null if it has words but no known one. */
    @Nullable
    AgentReport after(String reply) {
        String[] parts = reply.split("#", 2);
        int nextPercent = percent;
        AdminState nextState = state;
        boolean nextDown = down;
        String unused = "";
        boolean known = parts[0].isBlank();
        for (String word : parts[0].split(" ", -1)) {
            boolean understood = true;
            switch (word.toLowerCase(Locale.ROOT)) {
                case "up" -> nextDown = false;
                case "down", "fail", "stopped" -> nextDown = true;
                case "ready" -> nextState = AdminState.READY;
                case "drain" -> nextState = AdminState.DRAINING;
                case "maint" -> nextState = AdminState.MAINTENANCE;
                case String number
                when PERCENT.matcher(number).matches() ->
                    nextPercent = Math.min(MAX_PERCENT, Integer.parseInt(number, 0, number.length() - 1, 10));
                default -> {
                    understood = MAXCONN.matcher(word).matches();
                    unused = unused.isEmpty() ? word : unused;
                }
            }
            known |= understood;
        }
        // The reason for an outage stays for as long as the outage does.
        boolean stillOut = nextDown == down && nextState == state && (down || state != AdminState.READY);
        String text = parts.length > 1 ? parts[1].strip() : stillOut ? description : "";
        return known ? new AgentReport(nextPercent, nextState, nextDown, text, unused) : null;
    }

    /** The reply that leads from {@link #INITIAL} to this report, such as {@code 50% drain #backup}. */
    public String asReply() {
        String admin = switch (state) {
            case READY -> "";
            case DRAINING -> " drain";
            case MAINTENANCE -> " maint";
        };
        String states = admin + (down ? " down" : "");
        String words = percent == FULL_PERCENT && !states.isEmpty() ? states.strip() : percent + "%" + states;
        return words + (description.isEmpty() ? "" : " #" + description);
    }
}
