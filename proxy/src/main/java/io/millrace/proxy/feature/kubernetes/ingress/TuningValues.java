package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The valid values of the annotations that guard nothing. As in ingress-nginx, the default replaces any other value. */
@NullMarked
final class TuningValues {

    private record Form(List<String> names, Pattern pattern, String expected) {
        Form(String names, String regex, String expected) {
            this(Annotations.words(names), Pattern.compile(regex), expected);
        }
    }

    private static final int MAX_ITEMS = 256;

    private static final List<Form> FORMS = List.of(
            new Form(
                    "ssl-redirect force-ssl-redirect enable-cors cors-allow-credentials session-cookie-secure from-to-www-redirect auth-tls-pass-certificate-to-upstream",
                    "[01tTfF]|[tT]rue|TRUE|[fF]alse|FALSE",
                    "true or false"),
            new Form("proxy-body-size", "(?i)[0-9]{1,12}[kmg]?", "a size such as 512k, 8m or 1g"),
            new Form(
                    "proxy-connect-timeout proxy-read-timeout proxy-send-timeout",
                    "[1-9][0-9]{0,8}s?",
                    "a number of seconds above 0"),
            new Form(
                    "session-cookie-max-age session-cookie-expires cors-max-age limit-burst-multiplier limit-rate limit-rate-after proxy-next-upstream-tries",
                    "[0-9]{1,9}",
                    "a whole number without a unit"),
            new Form("proxy-buffering proxy-request-buffering", "(?i)on|off", "on or off"),
            new Form("permanent-redirect-code temporal-redirect-code", "0*30[12378]", "301, 302, 303, 307 or 308"),
            new Form("backend-protocol", "(?i)https?|grpcs?|auto_http|fcgi", "HTTP, HTTPS, AUTO_HTTP, GRPC or GRPCS"),
            new Form("load-balance", "round_robin|ewma", "round_robin or ewma"),
            new Form(
                    "upstream-hash-by",
                    Balancing.HASH_BY,
                    "text with $request_uri, $uri, $remote_addr, $host, $http_NAME, $cookie_NAME or $arg_NAME"),
            new Form(
                    "x-forwarded-prefix proxy-cookie-path proxy-cookie-domain proxy-redirect-from proxy-redirect-to",
                    ".{1,1024}",
                    "one line of at most 1,024 characters"),
            // The defaults of these are the strictest values.
            new Form("auth-tls-verify-client", "on|off|optional|optional_no_ca", "on, off, optional or optional_no_ca"),
            new Form("auth-tls-verify-depth", "[0-9]{1,9}", "a whole number"),
            new Form("auth-tls-error-page", "https?://[!#%-~]{1,2048}", "a whole URL without variables"),
            new Form("satisfy", "any|all", "any or all"),
            new Form(
                    "custom-http-errors",
                    "(?:[45][0-9][0-9](?:\\s*,\\s*|$)){1,200}",
                    "statuses from 400 to 599, with commas"),
            new Form(
                    "proxy-next-upstream",
                    "(?:(?:error|timeout|invalid_header|http_[45][0-9][0-9]|non_idempotent|off)(?:\\s+|$)){1,16}",
                    "cases such as error timeout http_502"),
            new Form("app-root", "/[^/].*", "a path such as /app"),
            new Form("affinity", "(?i)cookie", "cookie"),
            new Form("session-cookie-name", "[\\w!#$%&'*+.^`|~-]+", "the name of a cookie"),
            new Form("session-cookie-path", "/[ -:<-~]*", "a path"),
            new Form("session-cookie-domain", "[\\w.-]+", "a domain"),
            new Form("session-cookie-samesite", "(?i)lax|strict|none", "Lax, Strict or None"));

    private TuningValues() {}

    static void dropInvalid(Map<String, String> values, List<String> warnings) {
        boolean namesCredentials = values.containsKey("cors-allow-credentials");
        for (Form form : FORMS) {
            for (String name : form.names()) {
                String text = values.get(name);
                if (text != null && !form.pattern().matcher(text).matches()) {
                    values.remove(name);
                    warnings.add(new Refused("the annotation " + name + " is ignored, because it is", form.expected())
                            .message(text));
                }
            }
        }
        if (namesCredentials) {
            // A value such as "no" must not become the default, which allows them.
            values.putIfAbsent("cors-allow-credentials", "false");
        }
        dropCorsItems("cors-allow-origin", "origins", values, warnings);
        dropCorsItems("cors-allow-methods", "methods", values, warnings);
        dropCorsItems("cors-allow-headers", "headers", values, warnings);
        dropCorsItems("cors-expose-headers", "expose-headers", values, warnings);
    }

    private static void dropCorsItems(String name, String key, Map<String, String> values, List<String> warnings) {
        if (!values.containsKey(name)) {
            return;
        }
        List<String> items = new Annotations(values).list(name, "");
        List<String> kept = new ArrayList<>();
        for (String item : items.subList(0, Math.min(items.size(), MAX_ITEMS + 1))) {
            try {
                var cors = PathRoutes.merged(Map.of("origins", List.of()), Map.of(key, List.of(item)));
                Fragments.route(Map.of("pool", "any", "cors", cors), PathForm.NORMALIZED);
                kept.add(item);
            } catch (InvalidException e) {
                warnings.add("an item of the annotation " + name + " is ignored: " + e.getMessage());
            }
        }
        // The comma keeps a list without items from becoming the default, which allows every origin.
        values.put(name, String.join(",", kept) + ",");
    }
}
