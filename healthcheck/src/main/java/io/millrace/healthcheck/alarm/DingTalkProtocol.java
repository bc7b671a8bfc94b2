package io.millrace.healthcheck.alarm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.healthcheck.alarm.Calling.Answer;
import java.net.URI;
import java.net.URLEncoder;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.Base64;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.NullMarked;

/**
 * DingTalk's custom robots. They report errors as an {@code errcode} in a response with status 200, and block a sender
 * for 10 minutes once it exceeds 20 messages a minute.
 */
@NullMarked
final class DingTalkProtocol implements WebhookProtocol {

    private static final String HMAC = "HmacSHA256";
    private static final Pattern ERRCODE = Pattern.compile("\"errcode\"\\s*:\\s*\"?(-?[0-9]{1,9})\\b");
    private static final long BLOCKED_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final String node;
    private final String secret;
    private final InstantSource wallClock;

    /** @param secret empty for a robot that wants no signature */
    DingTalkProtocol(String node, String secret, InstantSource wallClock) {
        this.node = node;
        this.secret = secret;
        this.wallClock = wallClock;
    }

    /** The type {@code text} has no markup, and mentions nobody without an {@code at} member. */
    @Override
    public String body(Message message) {
        return AlarmJson.of(json -> {
            json.writeStartObject();
            json.writeStringProperty("msgtype", "text");
            json.writeObjectPropertyStart("text").writeStringProperty("content", EventText.chat(node, message));
            json.writeEndObject().writeEndObject();
        });
    }

    @Override
    public URI url(URI configured) {
        if (secret.isEmpty()) {
            return configured;
        }
        long timestamp = wallClock.millis();
        String separator = configured.getRawQuery() == null ? "?" : "&";
        return URI.create(configured + separator + "timestamp=" + timestamp + "&sign=" + signature(timestamp));
    }

    private String signature(long timestamp) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(secret.getBytes(UTF_8), HMAC));
            byte[] digest = mac.doFinal((timestamp + "\n" + secret).getBytes(UTF_8));
            return URLEncoder.encode(Base64.getEncoder().encodeToString(digest), UTF_8);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(HMAC + " is part of every JDK", e);
        }
    }

    @Override
    public int responseBytes(int status) {
        return status / 100 == 2 ? 4096 : 0;
    }

    @Override
    public long pauseNanos() {
        return TimeUnit.MILLISECONDS.toNanos(3100);
    }

    @Override
    public Answer judge(int status, String body) {
        Answer answer = WebhookProtocol.byStatus(status);
        if (!answer.taken()) {
            return answer;
        }
        Matcher errcode = ERRCODE.matcher(body);
        if (!errcode.find()) {
            return Answer.never("status " + status + " without an errcode (expected: the URL of a DingTalk robot)");
        }
        int code = Integer.parseInt(errcode.group(1));
        String error = "errcode " + code;
        return switch (code) {
            case 0 -> Answer.TAKEN;
            case -1 -> Answer.later(error + " (DingTalk is busy)");
            case 130101, 410100 -> new Answer(false, true, error + " (rate limit exceeded)", BLOCKED_NANOS);
            case 300001, 300005, 400101 -> Answer.never(error + " (unknown access token)");
            case 310000 -> Answer.never(error + " (check the robot's keyword, signing secret and IP allow list)");
            default -> Answer.never(error);
        };
    }
}
