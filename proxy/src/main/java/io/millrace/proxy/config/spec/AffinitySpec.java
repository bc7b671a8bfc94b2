package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.AffinityConfig;
import io.millrace.proxy.config.AffinityConfig.OnDown;
import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.CookieConfig.SameSite;
import io.millrace.proxy.config.CookieConfig.Secure;
import io.millrace.proxy.config.schema.DependentDefault;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The keys of {@code affinity} of a pool, and the rules about them. */
final class AffinitySpec {
    private static final int MAX_NAME = 64;
    private static final int MAX_PATH = 256;
    private static final int MAX_DOMAIN = 253;

    private static final Key<String> NAME = Key.required(
            "name",
            Scalars.text("the name of a cookie such as LB", MAX_NAME, "[!#$%&'*+.^_`|~0-9A-Za-z-]+", text -> text)
                    .expanding(Variables.Scope.ANYWHERE),
            "Cookie name. With mode insert, the backend applications must not use it, and pools whose cookies"
                    + " would replace each other add a suffix");
    private static final Key<String> PATH = Key.withDefault(
            "path",
            Scalars.text("a path such as /", MAX_PATH, "/[!#-+\\--:<-\\[\\]-~]*", text -> text),
            "/",
            "Path attribute of the cookie");
    private static final Key<String> DOMAIN = Key.optional(
            "domain",
            Scalars.text(
                            "a domain such as example.com",
                            MAX_DOMAIN,
                            "\\.?[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)*",
                            text -> text.startsWith(".") ? text.substring(1) : text)
                    .expanding(Variables.Scope.ANYWHERE),
            "the request's host",
            "Domain attribute of the cookie");
    private static final Key<Duration> MAX_AGE = Key.optional(
            "max-age",
            Scalars.duration("1s", "365d"),
            "until the browser closes",
            "Max-Age attribute, counted from when the cookie is set");
    private static final Key<Secure> SECURE = Key.withDefault(
            "secure",
            Scalars.oneOf(Secure.class),
            "auto",
            "When to set the Secure attribute; auto sets it if the client used TLS");
    private static final Key<Boolean> HTTP_ONLY = Key.withDefault(
            "http-only", Scalars.bool(), "true", "Set the HttpOnly attribute, which hides the cookie from scripts");
    private static final Key<SameSite> SAME_SITE = Key.withDefault(
            "same-site",
            Scalars.oneOf(SameSite.class),
            "lax",
            "SameSite attribute: send the cookie with no cross-site requests (strict), with links (lax) or with"
                    + " all (none)");
    private static final Key<FileRef> SECRET_FILE = Key.optional(
            "secret-file",
            new FileType(),
            "node.cookie-secret-file",
            "File of secrets, one per line. The first signs new cookies and all are accepted. Use the same file on"
                    + " every node");
    private static final Key<CookieConfig.Mode> MODE = Key.withDefault(
            "mode",
            Scalars.oneOf(CookieConfig.Mode.class),
            "insert",
            "Set a cookie (insert), or use the application's: extend its value (prefix), replace it (rewrite) or only"
                    + " read it (passive)");
    private static final Key<Boolean> NO_CACHE = Key.withDefault(
            "no-cache", Scalars.bool(), "false", "Add Cache-Control: private to responses that insert the cookie");

    static final Key<String> VALUE = Key.optional(
            "cookie",
            Scalars.text(
                    "a cookie value without ~, such as web1",
                    CookieConfig.MAX_VALUE,
                    CookieConfig.VALUE_FORM,
                    text -> text),
            "a signed value",
            "Fixed value for this endpoint in affinity.cookie. It needs no secret, but clients can guess it");

    private static final ShortForm<String> COOKIE_FORM = new ShortForm<>(
            new Section(List.of(NAME, PATH, DOMAIN, MAX_AGE, SECURE, HTTP_ONLY, SAME_SITE, SECRET_FILE, MODE, NO_CACHE))
                    .withDefaults(DependentDefault.when(
                            cookie -> cookie.of(SAME_SITE) == SameSite.NONE, SECURE, Secure.ALWAYS)),
            NAME);

    private static final Key<Values> COOKIE = Key.optional(
            "cookie",
            COOKIE_FORM,
            "none",
            "Sticky cookie that identifies the endpoint, set in the first response (http only)");
    private static final Key<Values> TABLE = Key.optional(
            "table",
            TableSpec.SECTION,
            "none",
            "Session table (stick table) that maps clients to endpoints; an alternative to cookie");
    private static final Key<OnDown> ON_DOWN = Key.withDefault(
            "on-down",
            Scalars.oneOf(OnDown.class),
            "rebind",
            "When a client's endpoint is unavailable: move the client for good (rebind) or reject it (fail)");
    static final Key<Values> AFFINITY = Key.optional(
            "affinity",
            new Section(
                    List.of(COOKIE, TABLE, ON_DOWN),
                    Map.of(
                            "oneOf",
                            List.of(
                                    Map.of("required", List.of(COOKIE.name())),
                                    Map.of("required", List.of(TABLE.name()))))),
            "none",
            "Session affinity (sticky sessions): keep each client on one endpoint");

    private AffinitySpec() {}

    /**
     * Null for none.
     *
     * @param sharedFlows how long flows are silent that get a table by themselves where there is no other affinity; null for none
     */
    static AffinityConfig buildOrNull(Values affinity, Duration sharedFlows) {
        if (affinity == null) {
            return sharedFlows == null ? null : new AffinityConfig(null, TableSpec.ofFlows(sharedFlows), OnDown.REBIND);
        }
        Values cookie = affinity.of(COOKIE);
        Values table = affinity.of(TABLE);
        return new AffinityConfig(
                cookie == null ? null : cookie(cookie),
                table == null ? null : TableSpec.build(table),
                affinity.of(ON_DOWN));
    }

    private static CookieConfig cookie(Values cookie) {
        return new CookieConfig(
                cookie.of(NAME),
                cookie.of(PATH),
                cookie.of(DOMAIN),
                cookie.of(MAX_AGE),
                cookie.of(SECURE),
                cookie.of(HTTP_ONLY),
                cookie.of(SAME_SITE),
                cookie.of(SECRET_FILE),
                cookie.of(MODE),
                cookie.of(NO_CACHE));
    }

    static void check(Values pool, Reading reading) {
        Values affinity = pool.of(AFFINITY);
        if (affinity == null) {
            return;
        }
        if (affinity.says(COOKIE) && affinity.says(TABLE)) {
            reading.refuse(affinity.located(TABLE).spot(), "table beside cookie (expected: one of them)");
        } else if (!affinity.says(COOKIE) && !affinity.says(TABLE)) {
            reading.refuse(pool.located(AFFINITY).spot(), "missing key \"cookie\" (expected: cookie or table)");
        }
        if (affinity.of(COOKIE) != null) {
            checkCookie(affinity.of(COOKIE), reading);
        }
        if (affinity.of(TABLE) != null) {
            TableSpec.check(affinity.of(TABLE), reading);
        }
    }

    private static void checkCookie(Values cookie, Reading reading) {
        for (Key<?> key : List.of(PATH, DOMAIN, MAX_AGE, HTTP_ONLY, SAME_SITE, SECURE, NO_CACHE)) {
            if (cookie.says(key) && cookie.of(MODE) != null && cookie.of(MODE) != CookieConfig.Mode.INSERT) {
                reading.refuse(
                        cookie.located(key).spot(),
                        key.name()
                                + " for a cookie that the application sets (expected: mode insert, or response-cookies)");
                return;
            }
        }
        if (cookie.of(SAME_SITE) == SameSite.NONE && cookie.of(SECURE) != Secure.ALWAYS) {
            reading.refuse(
                    cookie.located(SAME_SITE).spot(),
                    "same-site none without secure (expected: secure: always beside it, since browsers refuse such a cookie"
                            + " otherwise)");
        }
    }

    static boolean hasTable(Values pool) {
        Values affinity = pool.of(AFFINITY);
        return affinity != null && affinity.of(TABLE) != null;
    }

    /** By what clients are recognised, by the name of their pool, where they are at all. */
    static Map<String, Recognition> recognitions(List<Located<Values>> pools) {
        Map<String, Recognition> recognitions = new HashMap<>();
        for (Located<Values> pool : pools) {
            Values affinity = pool.value().of(AFFINITY);
            String name = pool.value().of(PoolSpec.NAME);
            Recognition recognition = affinity == null ? null : recognitionOrNull(affinity);
            if (recognition != null && name != null) {
                recognitions.put(name, recognition);
            }
        }
        return recognitions;
    }

    private static Recognition recognitionOrNull(Values affinity) {
        Values table = affinity.of(TABLE);
        if (table != null) {
            return TableSpec.recognitionOrNull(table);
        }
        return affinity.says(COOKIE) ? Recognition.BY_COOKIE : null;
    }
}
