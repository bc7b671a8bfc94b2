package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An fcgi-app section. HAProxy reads no files, so the {@code fastcgi} action has only a {@code remote-root}. */
@NullMarked
record FastCgiApp(ProxySection section, HaproxyModel model) {

    static final String USES = "use-fcgi-app|filter fcgi-app";
    static final String RULES = "set-param|pass-header";

    private static final String CONSTANT_PATH = "/[^%$\\p{Cntrl}]*";
    private static final String ONE_SCRIPT = "(?!.*\\.php/)(/\\w[\\w.~-]*)+";
    /** The expressions that end the script's name at .php, with or without a group for the rest. */
    private static final String AT_PHP =
            "\\^?\\(/?\\.[+*]\\??\\\\?\\.php\\)(\\((/?\\.[*+]|/\\.\\*\\|\\$?)\\)\\??)?\\$?";

    /** Null if the backend names no application, or one that is missing. */
    static @Nullable FastCgiApp of(ProxySection backend, HaproxyModel model) {
        List<Directive> uses = backend.matching(USES);
        List<String> names = uses.stream().map(line -> line.arg(0)).distinct().toList();
        ProxySection section = names.size() == 1 ? model.applications().get(names.getFirst()) : null;
        return section == null ? null : new FastCgiApp(section, model);
    }

    /** Refuses a server that would get HTTP in place of FastCGI, or the reverse. */
    static void checkServer(boolean fastCgi, ProxySection backend, HaproxyModel model) {
        FastCgiApp app = of(backend, model);
        if (!fastCgi && !backend.matching(USES).isEmpty()) {
            throw new Untranslatable("a pool speaks either FastCGI or HTTP; move this server to another backend");
        } else if (fastCgi
                && (app == null || !model.isHttp(backend) || !app.root().matches(CONSTANT_PATH))) {
            throw new Untranslatable("it needs mode http and one fcgi-app with an absolute docroot; import them too");
        }
    }

    private String root() {
        return section.value("docroot").replaceFirst("(?<=.)/+$", "");
    }

    /** The parameters before any rule, where HAProxy's differ from Millrace's. An empty one is not sent. */
    Mapping defaults(ProxySection frontend) {
        Directive split = section.last("path-info");
        if (split != null && !split.arg(0).matches(AT_PHP)) {
            model.out().refusedGuard(split, "a script's name ends at .php; choose other scripts with rewrite or index");
        }
        boolean ignoresProxies = model.trustsProxies(frontend) && !HaproxyModel.setsSource(frontend);
        return Mapping.of("SERVER_PORT", "%{listener_port}")
                .put("REMOTE_ADDR", ignoresProxies ? "%{client}" : null)
                .put("PATH_INFO", section.value("path-info").contains(")(") ? null : "")
                .put("HTTP_AUTHORIZATION", "");
    }

    void apply(ProxyRule rule, RuleState state, FormatText format, ProxySection frontend) {
        String name = rule.arg(0).toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_");
        if (rule.action().equals("pass-header")) {
            if (name.matches("CONNECTION|KEEP_ALIVE|PROXY(_AUTHORIZATION)?|TE|TRANSFER_ENCODING|UPGRADE")) {
                model.out().needsAction(rule.line(), "scripts never get this header; check that they do not need it");
            } else if ("".equals(state.params.get("HTTP_" + name))) {
                state.params.put("HTTP_" + name, null);
            }
            return;
        }
        boolean isDefault = name.equals("SCRIPT_FILENAME")
                && rule.arg(1).equals(root() + "%[path]")
                && !section.mentions("(?i)SCRIPT.NAME|DOCUMENT.ROOT");
        String value = isDefault ? "" : Words.expandable(format.template(rule.arg(1), state));
        if (value.isEmpty()) {
            state.params.put(name, defaults(frontend).get(name));
        } else if (name.startsWith("HTTP_")
                && value.equalsIgnoreCase("%{header." + name.substring(5).replace('_', '-') + "}")) {
            state.params.put(name, null);
        } else if (!name.matches("(?!CONTENT_LENGTH$)[A-Z_].*")
                || (name.equals("REQUEST_URI") && !value.equals("%{target}"))
                || (name.matches("SCRIPT_(FILE)?NAME|DOCUMENT_ROOT") && !value.matches(CONSTANT_PATH))
                || (name.matches("HTTP_.*|PHP_(ADMIN_)?VALUE|PATH_TRANSLATED|REDIRECT_URL") && value.contains("%{"))) {
            throw new Untranslatable("this parameter cannot have that value; see fastcgi.params and request-headers");
        } else {
            state.params.put(name, value);
        }
    }

    /** Adds the action to a route, and replaces its rewrite: one with {@code prefix} would not change SCRIPT_NAME. */
    void write(Mapping route, RuleState state) {
        section.add(ProxySection.Role.FORWARDS);
        Mapping params = new Mapping().putAll(state.params);
        // HAProxy finds the script in REQUEST_URI, so a rule that restores it also undoes a rewrite.
        PathRewrite rewrite = params.has("REQUEST_URI") ? null : state.rewrite;
        params.put("REQUEST_URI", rewrite == null ? null : changedTarget(rewrite));
        String root = Objects.toString(params.get("DOCUMENT_ROOT"), root());
        if (params.has("SCRIPT_FILENAME") || params.has("SCRIPT_NAME")) {
            String file = Objects.toString(params.get("SCRIPT_FILENAME"), root + params.get("SCRIPT_NAME"));
            String below = file.startsWith(root) ? file.substring(root.length()) : "";
            params.put("SCRIPT_FILENAME", file);
            rewrite = new PathRewrite.Whole(below.matches(ONE_SCRIPT) ? below : "/index.php");
        }
        Object index = index().isEmpty() ? "off" : List.of(index(), "off");
        if (rewrite instanceof PathRewrite.Whole(String path) && path.matches(ONE_SCRIPT)) {
            index = "=" + path;
        } else if (!section.mentions(".*\\.php.*") && !section.name().contains("php")) {
            model.out().needsAction(section.header(), "only .php scripts run; name any other as index: =/NAME");
        }
        Mapping change = rewrite == null ? new Mapping() : rewrite.write(List.of());
        route.put("rewrite", change.isEmpty() ? null : change)
                .put(
                        "fastcgi",
                        Mapping.of("remote-root", root).put("index", index).put("params", params));
        List.of(
                        "a path runs the script at its first .php or its index, and any other gets 404, as do hidden"
                                + " names, .., // and the paths that lead to a guarded script",
                        "SCRIPT_NAME is always the script, SERVER_NAME has no port, REMOTE_USER needs auth, and"
                                + " AUTH_TYPE and PATH_TRANSLATED are not sent")
                .forEach(difference -> model.out().differs(section.header(), difference));
    }

    /** Frameworks route by REQUEST_URI, which has the new path in HAProxy. Null if no template gives that. */
    private @Nullable String changedTarget(PathRewrite rewrite) {
        if (rewrite instanceof PathRewrite.Whole(String path)) {
            return Words.literal(path) + "%{query_suffix}";
        } else if (rewrite instanceof PathRewrite.Prefix(String from, String to) && to.endsWith(from)) {
            return Words.literal(to.substring(0, to.length() - from.length())) + "%{path}%{query_suffix}";
        }
        model.out().needsAction(section.header(), "REQUEST_URI keeps the client's path; check how the scripts route");
        return null;
    }

    /** "" if directories have no script. */
    private String index() {
        Directive line = section.last("index");
        if (line != null && !line.arg(0).matches("\\w[\\w.~-]*\\.php")) {
            model.out().refused(line, "an index must be the name of a .php file; write a route with index: =/NAME");
            return "";
        }
        return section.value("index");
    }

    /** Millrace's check names a script by its whole file name. Any other path is for php-fpm itself. */
    void locateScript(Mapping check, Directive option) {
        String path = Objects.toString(check.get("path"), "/").replaceFirst("^([^?]*/)(?=\\?|$)", "$1" + index());
        if (path.matches("[^?]*\\.php([/?].*)?")) {
            if (!root().matches("[\\w./~@+-]*")) {
                throw new Untranslatable("a check cannot name a script in this docroot; use php-fpm's ping.path");
            }
            check.put("path", root().replaceFirst("/$", "") + path);
            model.out().differs(option, "the script gets its file name as SCRIPT_NAME and REQUEST_URI");
        }
    }
}
