package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.SmtpSteps;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The send and expect steps for tcp-check rules, and for the protocols that HAProxy can check by itself. */
@NullMarked
final class CheckSteps {

    private static final String EXPECT_OPTIONS =
            "min-recv|comment|(ok|error|tout)-status|on-(success|error)|status-code";

    private CheckSteps() {}

    static List<Mapping> of(Directive option, List<Directive> rules) {
        String user = option.readAfter("user");
        // The login is that of MySQL 4.1 and later.
        option.readFlag("post-41");
        return switch (option.name()) {
            case "option redis-check" -> List.of(Mapping.of("send", "PING\r\n").put("expect", "+PONG"));
            case "option smtpchk" -> {
                String hello = option.args().size() == 2 ? String.join(" ", option.readAll()) : "HELO localhost";
                yield SmtpSteps.around(text("send", hello + "\r\n"));
            }
            // An anonymous bind, and the result code "success".
            case "option ldap-check" ->
                List.of(Mapping.of("send-hex", "300c020101600702010304008000").put("expect-hex", "0a0100"));
            case "option pgsql-check" -> List.of(postgres(Objects.requireNonNullElse(user, "")));
            case "option mysql-check" -> mysql(user);
            default -> steps(rules);
        };
    }

    /** A startup message of protocol 3.0, to which the server responds with an authentication request. */
    private static Mapping postgres(String user) {
        String body = "00030000" + hex("user\0" + user + "\0\0");
        return Mapping.of("send-hex", "%08x".formatted(4 + body.length() / 2) + body)
                .put("expect-hex", "52000000");
    }

    /** The greeting, and with a user a login without a password: MySQL blocks hosts that only connect. */
    private static List<Mapping> mysql(@Nullable String user) {
        Mapping greeting = Mapping.of("expect-hex", "0000000a");
        if (user == null) {
            return List.of(greeting);
        }
        String login = "00820000" + "00800001" + "21" + "00".repeat(23) + hex(user + "\0\0");
        String header = "%08x".formatted(Integer.reverseBytes(login.length() / 2 | 1 << 24));
        return List.of(
                greeting,
                Mapping.of("send-hex", header + login).put("expect-hex", "00000200"),
                Mapping.of("send-hex", "0100000001"));
    }

    private static List<Mapping> steps(List<Directive> rules) {
        List<Mapping> steps = new ArrayList<>();
        boolean awaitsResponse = false;
        for (Directive rule : rules) {
            switch (rule.name()) {
                case "tcp-check connect" -> {}
                case "tcp-check send" -> steps.add(text("send", rule.arg(0)));
                case "tcp-check send-binary" -> steps.add(Mapping.of("send-hex", rule.arg(0)));
                case "tcp-check expect" -> {
                    List<String> words = expectation(rule);
                    Mapping expected = switch (words.get(0)) {
                        case "string" -> text("expect", words.get(1));
                        case "binary" -> Mapping.of("expect-hex", words.get(1));
                        case "rstring" ->
                            Mapping.of(
                                    "expect-regex",
                                    Criterion.checkedRegex(
                                            words.get(1).replace("\r", "\\r").replace("\n", "\\n")));
                        default -> throw new Untranslatable("a step can only expect what the response has; rewrite it");
                    };
                    steps.add(awaitsResponse ? steps.remove(steps.size() - 1).putAll(expected) : expected);
                }
                default -> throw Untranslatable.keyword("rule", rule.name().substring("tcp-check ".length()));
            }
            awaitsResponse = rule.name().startsWith("tcp-check send");
        }
        return steps;
    }

    /** The words of an expect rule without its options: perhaps "!", the kind, and the pattern. */
    static List<String> expectation(Directive rule) {
        int at = 0;
        while (rule.arg(at).matches(EXPECT_OPTIONS)) {
            at += 2;
        }
        boolean negated = rule.arg(at).startsWith("!");
        at += rule.arg(at).equals("!") ? 1 : 0;
        String kind = rule.arg(at).replace("!", "");
        return negated ? List.of("!", kind, rule.arg(at + 1)) : List.of(kind, rule.arg(at + 1));
    }

    private static Mapping text(String key, String text) {
        return text.matches("[ -\\[\\]-~\r\n\t]+") && !text.contains("${")
                ? Mapping.of(key, text)
                : Mapping.of(key + "-hex", hex(text));
    }

    /** The lexer keeps each \xNN as one character. */
    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
