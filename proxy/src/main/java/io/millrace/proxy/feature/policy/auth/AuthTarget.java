package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.policy.DotSegments;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.URLEncoder;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Fills in the variables of {@code auth.forward.path}. No value can leave its parameter, or the path before it. */
@NullMarked
final class AuthTarget {

    static final String VARIABLE_FORM = "%\\{(target|escaped_target|host|scheme|method)\\}";
    private static final Pattern VARIABLE = Pattern.compile(VARIABLE_FORM);

    private AuthTarget() {}

    /** Null if the service could read it as another of its paths, which might admit everybody. */
    static @Nullable String of(String template, Request request) {
        if (template.indexOf('{') < 0) {
            return template;
        }
        RequestHead head = request.head();
        String target = AuthRequest.target(head);
        if (template.indexOf('?') < 0) {
            byte[] path = target.split("\\?", 2)[0].getBytes(ISO_8859_1);
            return DotSegments.mayClimb(path, 0, path.length) ? null : template.replace("%{target}", target);
        }
        return VARIABLE.matcher(template).replaceAll(variable -> switch (variable.group(1)) {
            case "target" -> encoded(target).replace("%2F", "/").replaceAll("%25(?=\\p{XDigit}{2})", "%");
            case "escaped_target" -> encoded(target);
            case "host" ->
                encoded(AuthRequest.text(head, head.hostStart(), head.hostEnd())
                        .toLowerCase(Locale.ROOT)
                        .replaceFirst("\\.$", ""));
            case "scheme" -> AuthRequest.scheme(request);
            default -> encoded(AuthRequest.text(head, head.methodStart(), head.methodEnd()));
        });
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, ISO_8859_1);
    }
}
