package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.NginxParser;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.feature.kubernetes.ingress.HeaderEdit.Kind;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Reads a snippet annotation. A directive that is not listed here could be a guard, and is refused. */
@NullMarked
final class SnippetReader {

    private static final int MAX_LENGTH = 32 << 10;
    private static final int MAX_DIRECTIVES = 256;

    /** Those to which {@code add_header} and {@code expires} apply. */
    private static final List<String> SUCCESSES = Annotations.words("200 201 204 206 301-304 307 308");

    /** Whole directives that ask for what Millrace does anyway. */
    private static final Pattern DEFAULTS = Pattern.compile("""
            (?x) (proxy_ssl_verify | grpc_ssl_verify | proxy_intercept_errors | modsecurity | autoindex | server_tokens
              | gzip | proxy_cache) \\s off
            | proxy_pass_request_(headers|body) \\s on | satisfy \\s all | proxy_http_version \\s .*""");

    /** The names of those that tune nginx, its cache or its logs. */
    private static final Pattern TUNING = Pattern.compile("""
            (?x) (proxy_cache | gzip | brotli | keepalive | lingering | http2 | opentelemetry | opentracing | tcp
              | (proxy|grpc)_next_upstream | proxy_headers_hash | sendfile | ssl_session | ssl_stapling | resolver) (_\\w+)?
            | \\w+_(buffers?_size | buffers | timeout | socket_keepalive | temp_path) | (access|error|rewrite)_log | log_not_found
            | proxy_(no_cache | ignore_headers | ignore_client_abort | max_temp_file_size | temp_file_write_size
              | intercept_errors | force_ranges | ssl_name | ssl_server_name | ssl_session_reuse)
            | (absolute|port_in|server_name_in)_redirect | chunked_transfer_encoding | server_tokens | charset | etag
            | ignore_invalid_headers | underscores_in_headers | if_modified_since | reset_timedout_connection
            | limit_(req|conn)_(status|log_level) | merge_slashes""");

    /** The headers that a login service gets anyway. */
    private static final Pattern LOGIN_HEADERS = Pattern.compile("""
            (?xi) proxy_pass_request_body \\s off | proxy_set_header \\s
            ( x-forwarded-host \\s \\$(best_)?(http_)?host | x-(forwarded|original)-method \\s \\$request_method
            | x-forwarded-proto \\s (https|\\$(pass_access_)?scheme) | x-(forwarded|original)-uri \\s \\$request_uri
            | x-original-url \\s (https|\\$scheme)://\\$(http_)?host\\$request_uri | (content-length|connection) \\s
            | (x-forwarded-for|x-real-ip) \\s \\$(remote_addr|proxy_add_x_forwarded_for) )""");

    private static final Pattern TIME = Pattern.compile("\\+?([0-9]{1,8})([smhdwMy]?)");
    private static final long[] UNIT_SECONDS = {1, 60, 3600, 86_400, 604_800, 2_592_000, 31_536_000};

    /** The directives that only override those of an outer block. */
    private static final Map<String, Kind> ENDINGS = Map.of(
            "expires off", Kind.EXPIRES,
            "proxy_redirect off", Kind.REDIRECT,
            "proxy_redirect default", Kind.REDIRECT,
            "proxy_cookie_domain off", Kind.COOKIE_DOMAIN,
            "proxy_cookie_path off", Kind.COOKIE_PATH,
            "proxy_cookie_flags off", Kind.COOKIE_FLAGS);

    /** Where a directive stands. {@code regex} supplies the groups there, and its blocks name the extensions. */
    private record Context(boolean inLocation, boolean inIf, String regex, List<String> extensions) {
        Context enter(Directive block, String groups) {
            boolean isIf = block.name().equals("if");
            List<String> named = ContentTypes.namedIn(String.join(" ", block.args()));
            return new Context(inLocation || !isIf, isIf, groups, named.isEmpty() ? extensions : named);
        }
    }

    private final String annotation;
    private final Set<String> ignored = new LinkedHashSet<>();
    private String place = "";
    private int count;

    private SnippetReader(String annotation) {
        this.annotation = annotation;
    }

    /** No message quotes an argument, which may be a credential. */
    static Snippet read(String annotation, String text, List<String> warnings) throws InvalidException {
        var reader = new SnippetReader(annotation);
        try {
            require(text.length() <= MAX_LENGTH, "it is longer than " + MAX_LENGTH + " characters");
            Snippet snippet =
                    reader.block(NginxParser.parseText("line", text), new Context(false, false, "", List.of()));
            if (!reader.ignored.isEmpty()) {
                warnings.add("in the annotation " + annotation + ", these directives are ignored: "
                        + reader.ignored.stream().limit(12).collect(Collectors.joining(", ")));
            }
            return snippet;
        } catch (ImportException | InvalidException e) {
            throw new InvalidException("the annotation " + annotation + " is not supported: " + reader.place
                    + String.valueOf(e.getMessage()).replaceFirst("^line:", "line "));
        }
    }

    private Snippet block(List<Directive> directives, Context context) throws InvalidException {
        Snippet block = Snippet.blank();
        for (Directive each : directives) {
            String here = "line " + each.line() + ", " + each.name() + ": ";
            place = here;
            count += each.name().startsWith("more_") ? each.args().size() : 1;
            require(count <= MAX_DIRECTIVES, "there are more than " + MAX_DIRECTIVES + " directives");
            require(
                    each.hasBlock() == each.name().matches("if|location")
                            && !each.name().contains("lua"),
                    "it could be a guard");
            // Without its semicolon, a directive would swallow the next one.
            require(
                    each.args().stream()
                                    .limit(Math.max(0, each.args().size() - 1))
                                    .noneMatch(List.of("deny", "return")::contains)
                            || each.arg(2).equals("always"),
                    "a semicolon is missing");
            String whole = each.name() + " " + String.join(" ", each.args());
            if (DEFAULTS.matcher(whole).matches()) {
                continue;
            }
            boolean isKnown = addEnding(whole, block.headers())
                    || (annotation.equals(Snippet.OF_LOGIN)
                            ? LOGIN_HEADERS.matcher(whole).matches()
                                    || each.name()
                                            .matches("auth_request_set|grpc_set_header|(?:proxy|grpc)_pass_header")
                                    || (each.name().equals("proxy_set_header")
                                            && !EditableHeaders.describesRequest(each.arg(0))
                                            && addLoginHeader(each, block.headers()))
                            : addRule(each, block, context)
                                    || addHeaders(each, block.headers())
                                    || addSetting(each, block.settings()));
            place = here;
            if (isKnown) {
                require(!context.inIf() || isAllowedInIf(each.name(), context), "nginx does not allow it in this if");
            } else {
                require(TUNING.matcher(each.name()).matches(), "it could be a guard");
                ignored.add(each.name());
            }
        }
        return block;
    }

    private boolean isAllowedInIf(String name, Context context) {
        boolean inLocation = context.inLocation() || annotation.equals(Snippet.OF_PATH);
        return name.matches("return|rewrite") || (inLocation && name.matches("add_header|expires|more_\\w+"));
    }

    /** A login service gets one value of a header, where nginx would send each. */
    private boolean addLoginHeader(Directive directive, List<HeaderEdit> edits) throws InvalidException {
        require(
                edits.stream()
                        .noneMatch(edit ->
                                edit.covers(directive.arg(0)) && !edit.value().equals(directive.arg(1))),
                "it sets a header twice");
        return addHeaders(directive, edits);
    }

    /** Every location of ingress-nginx has such a directive, and so inherits none from its host. */
    private void addUnlessOfHost(Directive directive, List<HeaderEdit> own, List<HeaderEdit> edits) {
        if (annotation.equals(Snippet.OF_HOST)) {
            ignored.add(directive.name());
        } else {
            edits.addAll(own);
        }
    }

    private boolean addEnding(String directive, List<HeaderEdit> edits) {
        Kind kind = ENDINGS.get(directive);
        if (kind != null && !annotation.equals(Snippet.OF_LOGIN)) {
            edits.add(HeaderEdit.off(kind));
        }
        return kind != null;
    }

    private boolean addRule(Directive directive, Snippet block, Context context) throws InvalidException {
        switch (directive.name()) {
            case "allow", "deny" ->
                block.access()
                        .addAll(SourceRules.rules(
                                arguments(directive, 1, 1).get(0),
                                directive.name().equals("allow")));
            case "satisfy" -> {
                require(annotation.equals(Snippet.OF_PATH), "it would weaken the guards of other Ingresses");
                block.settings().put("satisfy", arguments(directive, 1, 1).get(0));
            }
            case "internal" -> {
                require(context.inLocation() || annotation.equals(Snippet.OF_PATH), "it is outside a location");
                block.steps().add(0, new Snippet.Return(404, "", "", List.of()));
            }
            case "return" -> {
                String first = arguments(directive, 1, 2).get(0);
                boolean isUrl = UrlAnnotations.isUrl(first);
                require(isUrl || first.matches("[2-5][0-9][0-9]"), "it has no status or URL");
                block.steps()
                        .add(new Snippet.Return(
                                isUrl ? 302 : Integer.parseInt(first),
                                directive.arg(isUrl ? 0 : 1),
                                context.regex(),
                                context.extensions()));
            }
            case "rewrite" -> block.steps().add(rewrite(directive, context));
            case "if" -> {
                Condition condition = Condition.of(directive.args());
                Context inner = context.enter(directive, condition.pathRegex());
                block.steps().add(new Snippet.If(condition, block(directive.children(), inner), true));
            }
            case "location" -> {
                require(!context.inLocation(), "it is inside a location");
                block.locations().add(location(directive, context));
            }
            case "auth_request_set" -> {
                String whole = String.join(" ", directive.args()).toLowerCase(Locale.ROOT);
                require(
                        whole.matches("\\$\\w+ \\$upstream_http_\\w+"),
                        "its value is not a header of the login service");
                String[] names = whole.substring(1).split(" \\$upstream_http_", -1);
                block.authHeaders().put(names[0], names[1].replace('_', '-'));
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private static Snippet.Step rewrite(Directive directive, Context context) throws InvalidException {
        String regex = Condition.regex(arguments(directive, 2, 3).get(0), false);
        String target = directive.arg(1);
        String flag = directive.arg(2);
        require(flag.matches("|last|break|redirect|permanent"), "its flag is unknown");
        if (UrlAnnotations.isUrl(target) || flag.matches("redirect|permanent")) {
            Snippet body = Snippet.blank();
            body.steps()
                    .add(new Snippet.Return(
                            flag.equals("permanent") ? 301 : 302, UrlAnnotations.withQuery(target), regex, List.of()));
            return new Snippet.If(Condition.ofPath(regex), body, false);
        }
        require(!context.inLocation(), "inside a location, it can only redirect");
        String path = UrlAnnotations.asPath(target);
        require(UrlAnnotations.isPath(path), "its target is not " + UrlAnnotations.PATH_EXPECTED);
        return new Snippet.Rewrite(regex, path, flag);
    }

    private Snippet.Location location(Directive directive, Context context) throws InvalidException {
        List<String> words = arguments(directive, 1, 2);
        String modifier = words.size() == 2 ? words.get(0) : words.get(0).replaceFirst("(?s)(=|~\\*?|\\^~|).*", "$1");
        String text = words.size() == 2 ? words.get(1) : words.get(0).substring(modifier.length());
        boolean isRegex = modifier.matches("~\\*?");
        require(isRegex || (modifier.matches("|=|\\^~") && text.startsWith("/")), "it names no path");
        String regex = Condition.regex(
                isRegex ? text : "^" + Pcre.quote(text) + (modifier.equals("=") ? "$" : ""), modifier.equals("~*"));
        return new Snippet.Location(
                modifier, text, regex, block(directive.children(), context.enter(directive, isRegex ? regex : "")));
    }

    private boolean addHeaders(Directive directive, List<HeaderEdit> edits) throws InvalidException {
        String first = directive.arg(0);
        boolean isGrpc = directive.name().startsWith("grpc");
        switch (directive.name()) {
            case "proxy_set_header", "grpc_set_header" -> {
                var edit = new HeaderEdit(
                        isGrpc ? Kind.GRPC_REQUEST : Kind.REQUEST,
                        first,
                        arguments(directive, 2, 2).get(1));
                addUnlessOfHost(directive, List.of(edit), edits);
            }
            case "proxy_hide_header", "grpc_hide_header" ->
                edits.add(new HeaderEdit(
                        isGrpc ? Kind.GRPC_HIDE : Kind.HIDE,
                        arguments(directive, 1, 1).get(0),
                        ""));
            case "proxy_pass_header", "grpc_pass_header" ->
                edits.add(new HeaderEdit(
                        isGrpc ? Kind.GRPC_PASS : Kind.PASS,
                        arguments(directive, 1, 1).get(0),
                        ""));
            case "add_header" ->
                edits.add(new HeaderEdit(
                        Kind.ADD,
                        first,
                        oneLine(arguments(directive, 2, 3).get(1)),
                        "",
                        directive.arg(2).equals("always") ? List.of() : SUCCESSES));
            case "more_set_headers", "more_clear_headers", "more_set_input_headers", "more_clear_input_headers" -> {
                Kind kind = directive.name().contains("input") ? Kind.INPUT : Kind.SET;
                int start = first.equals("-s") ? 2 : 0;
                for (String line : arguments(directive, start + 1, 32)
                        .subList(start, directive.args().size())) {
                    require(!line.startsWith("-"), "it has an option other than a leading -s");
                    String[] parts = line.split("\\s*:|\\s", 2);
                    String value = parts.length == 2 && directive.name().contains("set") ? oneLine(parts[1]) : "";
                    edits.add(new HeaderEdit(
                            kind, parts[0], value, "", start == 0 ? List.of() : Annotations.words(directive.arg(1))));
                }
            }
            case "expires" -> {
                String value = first.matches("-.*|epoch")
                        ? "no-cache"
                        : "max-age=" + seconds(first.equals("max") ? "10y" : first);
                edits.add(new HeaderEdit(Kind.EXPIRES, "Cache-Control", value, "", SUCCESSES));
            }
            case "proxy_cookie_flags" -> {
                List<String> flags =
                        arguments(directive, 2, 4).subList(1, directive.args().size());
                require(
                        first.matches("~|~\\.\\*|[\\w.-]+")
                                && flags.stream().allMatch(flag -> flag.matches("(?i)secure|httponly|samesite=\\w+")),
                        "it can only add flags, to one cookie or with ~ to all");
                // Of a repeated attribute, the last one counts (RFC 6265 section 5.3).
                edits.add(HeaderEdit.replace(
                        Kind.COOKIE_FLAGS,
                        "Set-Cookie",
                        first.startsWith("~") ? "^(.+)" : "(?i)^(" + Pcre.quote(first) + " *=.*)",
                        "$1; " + String.join("; ", flags)));
            }
            case "proxy_cookie_path", "proxy_cookie_domain", "proxy_redirect" -> {
                String part = directive.name().replaceFirst(".*_", "");
                String to = arguments(directive, 2, 2).get(1);
                addUnlessOfHost(directive, HeaderEdit.replacing(part, first, to), edits);
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    /** A long value, such as a content security policy, is often written on several lines. */
    private static String oneLine(String value) {
        return value.lines().map(String::strip).collect(Collectors.joining(" ")).strip();
    }

    private static boolean addSetting(Directive directive, Map<String, String> settings) throws InvalidException {
        String name = directive.name().replace("grpc", "proxy").replace('_', '-');
        String value = String.join(" ", directive.args());
        if (name.matches("proxy-(read|send|connect)-timeout")
                && TIME.matcher(value).matches()
                && seconds(value) > 0) {
            settings.put(name, String.valueOf(seconds(value)));
        } else if (name.matches("proxy-(request-)?buffering|default-type|client-max-body-size")) {
            settings.put(name.replace("client-max", "proxy"), value);
        } else {
            return false;
        }
        return true;
    }

    private static long seconds(String text) throws InvalidException {
        Matcher time = TIME.matcher(text);
        require(time.matches(), "it has no time such as 30s or 7d");
        return Math.min(999_999_999, Long.parseLong(time.group(1)) * UNIT_SECONDS["smhdwMy".indexOf(time.group(2))]);
    }

    private static List<String> arguments(Directive directive, int min, int max) throws InvalidException {
        require(
                directive.args().size() >= min && directive.args().size() <= max,
                "the number of its arguments is wrong");
        return directive.args();
    }

    private static void require(boolean holds, String problem) throws InvalidException {
        if (!holds) {
            throw new InvalidException(problem);
        }
    }
}
