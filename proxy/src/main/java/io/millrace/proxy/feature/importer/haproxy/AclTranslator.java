package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Comparison;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Subject;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Turns the condition of one rule into criteria on the request that the client sent. */
@NullMarked
final class AclTranslator {

    /** The converters that take the port off a host. */
    static final String WITHOUT_PORT = "host_only|(field|word)\\(1,['\"]?:['\"]?\\)|regsub\\(:[^,]*,,?\\)";

    private static final Pattern WITH_METHOD = Pattern.compile("(.*)_(beg|end|sub|reg|dir|dom|len)");

    /** The sample fetches whose translation reads their argument. */
    private static final Pattern WITH_ARGUMENT = Pattern.compile(
            "env|str|int|bool|nbsrv|f?hdr.*|capture\\.req\\.hdr|cook|urlp|url_param|http_auth.*|sc[0-9_].*|src_.*");

    /** Requests with these headers twice get 400. */
    private static final Set<String> SINGLE_HEADERS = Set.of("host", "content-length");

    private static final Map<String, String> PREDEFINED = Map.of(
            "TRUE", "always_true",
            "FALSE", "always_false",
            "HTTP", "proto_http",
            "WAIT_END", "wait_end",
            "LOCALHOST", "src 127.0.0.0/8 ::1",
            "METH_GET", "method GET HEAD",
            "HTTP_CONTENT", "hdr_reg(content-length) [1-9]");

    private final HaproxyModel model;
    private final BindContext bind;
    private final ProxyRule rule;
    private boolean negated;
    private boolean testsTls;

    AclTranslator(HaproxyModel model, BindContext bind, ProxyRule rule) {
        this.model = model;
        this.bind = bind;
        this.rule = rule;
    }

    Condition translate(RuleState state) {
        Condition also = rule.alsoAcl().isEmpty() ? Condition.TRUE : acl(rule.alsoAcl(), rule.line(), state);
        List<String> words = rule.condition();
        if (words.isEmpty()) {
            return also;
        }
        boolean unless = words.get(0).equals("unless");
        Condition any = Condition.FALSE;
        Condition all = Condition.TRUE;
        boolean not = false;
        for (int i = 1; i < words.size(); i++) {
            String word = words.get(i).replaceFirst("^!+", "");
            not ^= (words.get(i).length() - word.length()) % 2 == 1;
            if (word.equals("||") || word.equalsIgnoreCase("or")) {
                any = any.or(all);
                all = Condition.TRUE;
            } else if (!word.isEmpty()) {
                int length = word.equals("{") ? Words.from(words, i).indexOf("}") : 0;
                if (word.equals("{") && length < 2) {
                    throw new Untranslatable("an ACL in braces is empty or not closed; correct it");
                }
                negated = not != unless;
                Condition term =
                        length == 0 ? named(word, state) : acl(words.subList(i + 1, i + length), rule.line(), state);
                all = all.and(not ? term.negate() : term);
                not = false;
                i += length;
            }
        }
        Condition condition = (unless ? any.or(all).negate() : any.or(all)).and(also);
        ProxySection section = rule.section();
        if (testsTls
                && rule.action().equals("use_backend")
                && condition.equals(Condition.TRUE)
                && (section.has("default_backend") || !rule.line().equals(section.last("use_backend")))) {
            throw new Untranslatable("a listener cannot tell TLS from other protocols; give each its own port");
        }
        return condition;
    }

    private Condition named(String name, RuleState state) {
        List<Directive> lines = rule.section().acl(name);
        if (lines.isEmpty()) {
            String words =
                    PREDEFINED.getOrDefault(name, name.startsWith("METH_") ? name.replace("METH_", "method ") : "");
            if (words.isEmpty()) {
                throw new Untranslatable("an ACL is not defined, or is predefined without an equivalent; define it");
            }
            return acl(List.of(words.split(" ", -1)), rule.line(), state);
        }
        Condition any = Condition.FALSE;
        for (Directive line : lines) {
            any = any.or(acl(Words.from(line.args(), 1), line, state));
        }
        return any;
    }

    private Condition acl(List<String> words, Directive line, RuleState state) {
        SampleExpression sample = SampleExpression.parse(words.isEmpty() ? "" : words.get(0));
        Matcher derived = WITH_METHOD.matcher(sample.fetch());
        String method = derived.matches() ? derived.group(2) : "str";
        if (derived.matches()) {
            sample = new SampleExpression(derived.group(1), sample.argument(), sample.converters());
        }
        AclPatterns patterns = AclPatterns.parse(method, Words.from(words, 1), line, model);
        if (rule.isOnResponse() && HeaderRules.handles(rule)) {
            if (sample.fetch().matches("path|url|base|f?hdr|cook")) {
                model.out()
                        .differs(
                                rule.line(),
                                "as in HAProxy, a test of the request never holds in a rule for responses");
                return Condition.FALSE;
            }
            if (sample.fetch().matches("res\\.f?hdr")
                    && patterns.method().equals("found")
                    && !sample.argument().isEmpty()
                    && sample.argument().equalsIgnoreCase(HeaderRules.needsHeader(rule))) {
                return Condition.TRUE;
            }
        }
        if (rule.isOnResponse() && sample.fetch().matches("pathq?|query|url.*|base|f?hdr.*|cook.*")) {
            throw new Untranslatable("it tests a header or the URL in a response; put the edit on the route instead");
        }
        return test(sample, patterns, state);
    }

    private Condition test(SampleExpression sample, AclPatterns written, RuleState state) {
        if (sample.fetch().equals("var")) {
            RuleState.Variable variable = state.variables.get(sample.argument());
            if (variable == null && sample.argument().matches("(txn|req|res)\\.[^,]*")) {
                return Condition.FALSE;
            }
            if (variable == null || variable.sample() == null) {
                throw new Untranslatable("the value of a variable is not known; test the request itself");
            }
            if (variable.sample().fetch().matches("f?hdr|cook")
                    && !variable.sample().argument().equalsIgnoreCase("host")) {
                approximate(
                        widerCouldAdmit(), "every value of a header or cookie is compared, not only the variable's");
            }
            return test(variable.sample().followedBy(sample.converters()), written, variable.then());
        }
        AclPatterns patterns = written;
        String fetch = sample.fetch();
        boolean inverted = false;
        for (String converter : sample.converters()) {
            if (converter.equals("lower") || converter.equals("upper")) {
                patterns = patterns.afterCaseChange(
                        converter.equals("lower") ? Words::lower : text -> text.toUpperCase(Locale.ROOT));
            } else if (converter.matches(WITHOUT_PORT) && sample.argument().equalsIgnoreCase("host")) {
                fetch = "host name";
            } else if (converter.equals("not") && patterns.values().isEmpty()) {
                inverted = !inverted;
            } else if (converter.equals("url_dec") && (!permits() || !negated)) {
                approximate(
                        restricts() || (permits() && fetch.matches("url|pathq|query")),
                        "percent-escapes are not decoded for the comparison");
            } else {
                throw SampleExpression.unknownConverter(converter);
            }
        }
        Condition condition = fetch(fetch, sample.argument(), patterns, state);
        if (!sample.argument().isEmpty()
                && !WITH_ARGUMENT.matcher(sample.fetch()).matches()) {
            throw new Untranslatable("the argument of " + sample.fetch() + " has no equivalent; test without it");
        }
        return inverted ? condition.negate() : condition;
    }

    private Condition fetch(String fetch, String argument, AclPatterns patterns, RuleState state) {
        return switch (fetch) {
            case "always_true", "wait_end" -> Condition.TRUE;
            case "always_false" -> Condition.FALSE;
            case "ssl_fc" -> patterns.onFlag(bind.tls());
            case "dst_port" -> {
                if ((restricts() || permits()) && bind.frontend().mentions("accept-proxy")) {
                    throw new Untranslatable(
                            "routes cannot test the port in a PROXY header; give each port its own listener");
                }
                yield Condition.of(patterns.acceptsNumber(bind.knownPort()));
            }
            case "env" -> {
                if (!model.environment().containsKey(argument) && (negated ? permits() : restricts())) {
                    throw new Untranslatable(
                            "its environment variable is not set; set it, even empty, and import again");
                }
                model.out().differs(rule.line(), "env() was evaluated now, in the importer's environment");
                yield patterns.onConstant(model.environment().get(argument));
            }
            case "str" -> patterns.onConstant(argument);
            case "int" -> Condition.of(patterns.acceptsNumber(Words.number(argument)));
            case "bool" -> patterns.onFlag(argument.matches("true|1"));
            case "src" ->
                bind.addressless()
                                || patterns.method().equals("found")
                                || patterns.values().contains("::/0")
                        ? Condition.of(!bind.addressless())
                        : listed(Subject.SOURCE, Comparison.NETWORK, patterns, SourceBlocks::normalized);
            case "ssl_sni", "ssl_fc_sni" -> {
                if (bind.tls() != fetch.equals("ssl_fc_sni")) {
                    yield Condition.FALSE;
                } else if (bind.http()) {
                    approximate(
                            rule.denies() || permits() || rule.action().matches("track-sc.*|set-var.*"),
                            "the request's host is compared in place of the SNI name");
                }
                yield hostName(patterns);
            }
            case "ssl_hello_type", "ssl_ver" -> {
                testsTls = true;
                boolean inBackend = !rule.section().equals(bind.frontend());
                approximate(
                        bind.http()
                                || bind.tls()
                                || negated != rule.denies()
                                || (inBackend && rule.section().has("tcp-request content reject")),
                        "every client is taken to speak TLS");
                yield Condition.TRUE;
            }
            case "nbsrv" -> {
                boolean whenUp = patterns.acceptsNumber(1);
                if (!rule.denies()
                        || !isOnlyBackend(argument)
                        || whenUp != negated
                        || patterns.acceptsNumber(2) != whenUp) {
                    throw new Untranslatable("routes cannot count live servers; make the other servers a backup zone");
                }
                approximate(false, "left out; a pool without a healthy endpoint responds 503 or closes the connection");
                yield Condition.of(whenUp);
            }
            case "ssl_c_used", "ssl_fc_has_crt", "ssl_c_verify" -> {
                if (bind.tls() && !bind.verified()) {
                    throw new Untranslatable(
                            "routes cannot test client certificates; use a listener that requires one");
                }
                yield Condition.of(bind.tls())
                        .and(
                                fetch.equals("ssl_c_verify")
                                        ? Condition.of(patterns.acceptsNumber(0))
                                        : patterns.onFlag(true));
            }
            default -> {
                if (fetch.matches(".*_conn_(cur|rate)")) {
                    yield AccessPolicies.overRate(fetch, argument, patterns, state, rule, model);
                } else if (!bind.http()) {
                    throw Untranslatable.keyword("sample fetch", fetch);
                }
                yield httpFetch(fetch, argument, patterns, state);
            }
        };
    }

    private Condition httpFetch(String fetch, String argument, AclPatterns patterns, RuleState state) {
        return switch (fetch) {
            case "proto_http" -> Condition.TRUE;
            case "method", "capture.req.method" -> {
                model.out().alwaysDiffers(rule.line());
                yield listed(Subject.METHOD, Comparison.EQUALS, patterns, name -> {
                    if (!patterns.method().equals("str") || !name.matches("[A-Za-z][\\w-]{0,63}")) {
                        throw new Untranslatable("methods can only be compared by name; list them");
                    }
                    return name.toUpperCase(Locale.ROOT);
                });
            }
            case "path" -> path(patterns, state);
            case "url", "pathq", "capture.req.uri" -> target(fetch, patterns, state);
            case "query" -> patterns.onWholeQuery();
            case "base" -> base(patterns, state);
            // No header has a colon in its name.
            case "hdr", "fhdr" ->
                argument.contains(":")
                        ? Condition.FALSE
                        : header(argument, state, patterns.onHeader(headerName(argument), fetch.equals("hdr")));
            case "host name" -> header("Host", state, hostName(patterns));
            case "capture.req.hdr" -> {
                String name = FormatText.captured(bind.frontend(), argument);
                if (name != null && !patterns.method().equals("found")) {
                    approximate(restricts() || permits(), "every line of the header is compared, at its full length");
                }
                yield name == null ? Condition.FALSE : patterns.onHeader(headerName(name), false);
            }
            case "hdr_cnt", "fhdr_cnt" -> {
                boolean once = patterns.acceptsNumber(1);
                if (!SINGLE_HEADERS.contains(Words.lower(argument))
                        && IntStream.range(2, 102).anyMatch(count -> patterns.acceptsNumber(count) != once)) {
                    throw new Untranslatable("routes cannot count headers; test whether the header is present");
                }
                Condition present = httpFetch("hdr", argument, new AclPatterns("found", false, List.of()), state);
                yield once == patterns.acceptsNumber(0) ? Condition.of(once) : once ? present : present.negate();
            }
            case "hdr_val" -> {
                List<String> limit = patterns.values();
                if (!argument.equalsIgnoreCase("content-length")
                        || !String.join(" ", limit).matches("gt 0|g[te] [1-9][0-9]{0,14}")) {
                    throw new Untranslatable("only a least Content-Length can be compared as a number; write a regex");
                }
                String regex = numbersAbove(
                        Long.parseLong(limit.get(1)) - (limit.get(0).equals("ge") ? 1 : 0));
                yield httpFetch("hdr", argument, new AclPatterns("reg", false, List.of(regex)), state);
            }
            case "cook" -> header("Cookie", state, patterns.onCookie(argument));
            case "urlp", "url_param" -> {
                approximate(
                        (negated ? permits() : restricts())
                                || (widerCouldAdmit() && !patterns.method().matches("str|found")),
                        "query parameters are decoded, and only & separates them");
                yield patterns.onQuery(headerName(argument));
            }
            case "status" ->
                Condition.of(Criterion.of(
                        Subject.STATUS,
                        "",
                        Comparison.EQUALS,
                        IntStream.range(200, 600)
                                .filter(patterns::acceptsNumber)
                                .mapToObj(String::valueOf)
                                .toList()));
            case "http_auth", "http_auth_group" ->
                Condition.of(AccessPolicies.authenticated(model.section("userlist", argument), patterns.values()));
            default -> AccessPolicies.overRate(fetch, argument, patterns, state, rule, model);
        };
    }

    /** A test of the start of the path stays one, because path keys also guard a path's other spellings. */
    private Condition target(String fetch, AclPatterns patterns, RuleState state) {
        boolean isPrefix = patterns.method().equals("beg");
        boolean hasScheme =
                !fetch.equals("pathq") && patterns.values().stream().anyMatch(value -> value.contains("://"));
        boolean hasQuery = patterns.values().stream().anyMatch(value -> value.matches(".*(=|\\\\\\?).*|[^(\\[]*\\?.*"));
        if (state.rewrite == null && !fetch.startsWith("capture") && !hasScheme && (hasQuery || !isPrefix)) {
            if (fetch.equals("url")) {
                approximate(false, "the path and query are compared, without the scheme and host that HTTP/2 adds");
            }
            return patterns.onTarget();
        } else if (hasScheme || hasQuery) {
            throw new Untranslatable("it compares the query or the scheme; use match.path and match.raw");
        } else if (!isPrefix) {
            approximate(restricts() || permits(), "only the path is compared, without the query");
        }
        return path(patterns, fetch.startsWith("capture") ? new RuleState() : state);
    }

    /** An expression for the decimal numbers that are longer than this one, or have a higher digit first. */
    static String numbersAbove(long number) {
        String digits = Long.toString(number);
        StringBuilder regex = new StringBuilder("^0*([1-9][0-9]{" + digits.length() + ",}");
        for (int i = 0; i < digits.length(); i++) {
            if (digits.charAt(i) < '9') {
                regex.append("|" + digits.substring(0, i) + "[" + (char) (digits.charAt(i) + 1) + "-9][0-9]{"
                        + (digits.length() - i - 1) + "}");
            }
        }
        return regex + ")$";
    }

    /** Whether a request could gain by escaping the rule. A denial may test the variable that it sets. */
    private boolean restricts() {
        ProxySection backend =
                rule.action().equals("use_backend") ? model.backends().get(rule.arg(0)) : null;
        if (backend != null) {
            return !backend.hasServers() || backend.hasDenials();
        }
        return rule.denies()
                || rule.action().matches("set-var.*|track-sc.*|redirect")
                || (!rule.isOnResponse() && rule.action().matches("(set|del|replace)-header|reqi?del"));
    }

    /** Whether a request could gain by meeting the rule, or its response could then reach others. */
    private boolean permits() {
        return rule.allows() || rule.action().matches("cache-(use|store)|set-var.*");
    }

    /** Whether the current term must not hold for more requests than in HAProxy. */
    private boolean widerCouldAdmit() {
        return negated ? restricts() : permits();
    }

    private boolean isOnlyBackend(String name) {
        ProxySection section = rule.section();
        String only = section.has("default_backend") ? section.value("default_backend") : section.name();
        return !section.has("use_backend") && only.equals(name.isEmpty() ? section.name() : name);
    }

    private Condition hostName(AclPatterns patterns) {
        approximate(false, "names are compared in any case, and without a final dot");
        return patterns.onHostName();
    }

    private static Condition listed(
            Subject subject, Comparison comparison, AclPatterns patterns, UnaryOperator<String> normalize) {
        List<String> values =
                patterns.values().stream().map(normalize).distinct().toList();
        return Condition.of(Criterion.of(subject, "", comparison, values));
    }

    private static Condition path(AclPatterns patterns, RuleState state) {
        PathRewrite rewrite = state.rewrite;
        return rewrite == null ? patterns.onPath() : eachCriterion(patterns.onPath(), rewrite::before);
    }

    /** The sample is the Host header followed by the path. */
    private static Condition base(AclPatterns patterns, RuleState state) {
        Condition any = Condition.FALSE;
        for (String value : patterns.values()) {
            int slash = value.indexOf('/');
            if (slash < 1 || !patterns.method().matches("str|beg")) {
                throw new Untranslatable("this test of base has no equivalent; test the host and the path");
            }
            AclPatterns host = new AclPatterns("str", patterns.ignoreCase(), List.of(value.substring(0, slash)));
            AclPatterns path =
                    new AclPatterns(patterns.method(), patterns.ignoreCase(), List.of(value.substring(slash)));
            any = any.or(header("Host", state, host.onHeader("Host", false)).and(path(path, state)));
        }
        return any;
    }

    /** Takes earlier edits of the header into account. */
    private static Condition header(String name, RuleState state, Condition onReceived) {
        HeaderChanges.Change change = state.headers.of(name);
        Condition onAdded = eachCriterion(onReceived, criterion -> {
            if (criterion.comparison() != Comparison.PRESENT
                    && String.join("", change.values()).matches(".*[%$].*")) {
                throw new Untranslatable("it tests a header that an earlier rule computed; test the request itself");
            }
            return Condition.of(change.values().stream()
                    .map(value -> criterion.subject() == Subject.HOST
                            ? Words.lower(value).replaceFirst(":\\d*$", "")
                            : value)
                    .anyMatch(criterion::accepts));
        });
        return change.removes() ? onAdded : onReceived.or(onAdded);
    }

    private static Condition eachCriterion(Condition condition, Function<Criterion, Condition> change) {
        return condition.alternatives().stream()
                .map(all -> all.stream().map(change).reduce(Condition.TRUE, Condition::and))
                .reduce(Condition.FALSE, Condition::or);
    }

    static String headerName(String name) {
        if (!name.matches("[\\w.-]{1,64}")) {
            throw new Untranslatable("it takes any header, or one occurrence of it; name one header");
        }
        return name;
    }

    /** Notes a difference, unless it could admit a request that HAProxy denies. */
    private void approximate(boolean couldAdmit, String difference) {
        if (couldAdmit) {
            throw new Untranslatable("it could only be translated so that " + difference + "; write the route by hand");
        }
        model.out().differs(rule.line(), difference);
    }
}
