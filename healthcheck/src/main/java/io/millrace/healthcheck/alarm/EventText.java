package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Transition;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * An event as plain text for people.
 *
 * <p>Limits: fewer than 2,000 characters. Slack splits messages above 4,000 characters, and DingTalk refuses requests
 * above 20,000 bytes.
 */
@NullMarked
final class EventText {

    private static final int MAX_NAME = 100;
    private static final int MAX_CAUSE = 200;
    private static final int MAX_CAUSES = 5;
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    private EventText() {}

    /** A chat message. It always starts with "Millrace", which can serve as the keyword of a DingTalk robot. */
    static String chat(String node, Message message) {
        String text = "Millrace " + line(node, MAX_NAME) + ": " + summary(message);
        if (!message.transition().causes().isEmpty()) {
            text += "\n" + causes(message.transition());
        }
        return message.suppressed() == 0 ? text : text + "\nEarlier events not sent: " + message.suppressed();
    }

    /** One line: what changed, and where. */
    static String summary(Message message) {
        if (message.test()) {
            return "TEST of alarm " + line(message.alarm(), MAX_NAME) + "; no action is needed";
        }
        Transition event = message.transition();
        String subject = event.subject().equals(event.pool()) ? "" : ", " + line(event.subject(), MAX_NAME);
        String mark = event.drill() == null ? "" : "[DRILL " + line(event.drill(), MAX_NAME) + "] ";
        return mark + message.event() + " in pool " + line(event.pool(), MAX_NAME) + subject + " (from "
                + line(event.before(), MAX_NAME) + " to " + line(event.after(), MAX_NAME) + ")";
    }

    /** One line for each of the first causes. */
    static String causes(Transition event) {
        List<Cause> causes = event.causes();
        List<String> lines = causes.stream()
                .limit(MAX_CAUSES)
                .map(cause -> "Cause: " + line(cause.words(), MAX_CAUSE))
                .toList();
        String more = causes.size() > MAX_CAUSES ? "\nMore causes: " + (causes.size() - MAX_CAUSES) : "";
        return String.join("\n", lines) + more;
    }

    /** Causes quote backends, so they must not be able to start a line of their own. */
    private static String line(String text, int maxLength) {
        return UNPRINTABLE.matcher(EventJson.cut(text, maxLength)).replaceAll("?");
    }
}
