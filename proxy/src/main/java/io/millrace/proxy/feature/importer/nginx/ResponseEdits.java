package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes what changes a response: {@code response-headers}, {@code compression} and {@code response-rate}. */
@NullMarked
final class ResponseEdits {

    /** The statuses that {@code add_header} applies to without {@code always}. */
    private static final List<Object> SUCCESSES = List.of("200-201", 204, 206, "301-304", "307-308");

    /** Headers that restrict what a browser does with a response. */
    private static final String PROTECTIVE =
            "(?is)(?:[a-z-]+-policy|strict-transport-security|x-[a-z-]+-(?:options|policies)"
                    + "|x-xss-protection|content-disposition|clear-site-data)(?: *:.*)?";
    /** Headers that can keep users apart, or keep a browser from running a response. */
    private static final String SEPARATING = "(?i)(?:[a-z-]*cache|surrogate)-control|vary|set-cookie|content-type";

    private static final int MIN_BYTES_PER_SECOND = 1000;
    private static final String RATE_VARIABLE = "$limit_rate";
    private static final int MAX_TYPES = 64;

    private final RouteDraft draft;
    private final NginxScope scope;
    private final List<Mapping> edits = new ArrayList<>();

    private ResponseEdits(RouteDraft draft) {
        this.draft = draft;
        this.scope = responder(draft.flow());
    }

    /** nginx does not pass a backend's Server and X-Accel-* headers on. */
    static Mapping hidingServer() {
        return Mapping.of("remove", List.of("Server", "X-Accel-*"));
    }

    static List<Directive> protectiveHeaders(NginxScope scope) {
        return Stream.concat(addedHeaders(scope).stream(), scope.accumulated("more_set_headers").stream())
                .filter(header -> header.args().stream().anyMatch(arg -> arg.matches(PROTECTIVE)))
                .toList();
    }

    static List<String> arguments(RequestFlow flow) {
        List<String> arguments = new ArrayList<>(List.of(RATE_VARIABLE));
        for (NginxScope scope :
                List.of(flow.scope, firstScope(flow), flow.page == null ? flow.scope : flow.page.location())) {
            addedHeaders(scope).forEach(header -> {
                header.readAll();
                arguments.add(header.arg(1));
            });
            scope.accumulated("more_set_headers").forEach(header -> arguments.addAll(header.args()));
            Stream.of("expires", "limit_rate", "proxy_limit_rate")
                    .forEach(name -> arguments.add(scope.value(name, "")));
        }
        return arguments.stream().distinct().toList();
    }

    /** {@code mediaType} replaces that of a file, unless it is "". */
    static void write(RouteDraft draft, String mediaType) {
        ResponseEdits response = new ResponseEdits(draft);
        response.headers(mediaType);
        response.compression();
        response.rate();
    }

    private static NginxScope firstScope(RequestFlow flow) {
        return flow.files.isEmpty() ? flow.scope : flow.files.get(0).scope();
    }

    /** Where files and a backend share a route, the backend's settings apply. */
    private static NginxScope responder(RequestFlow flow) {
        if (flow.page != null && flow.page.share() == IndexPages.Share.MOST) {
            return flow.page.location();
        }
        return ProxyTarget.directive(flow.scope) == null ? firstScope(flow) : flow.scope;
    }

    private static List<Directive> addedHeaders(NginxScope scope) {
        String inherit = scope.value("add_header_inherit", "on");
        NginxScope parent = scope.parent();
        List<Directive> own = scope.own("add_header");
        return parent == null || inherit.equals("off") || (inherit.equals("on") && !own.isEmpty())
                ? own
                : Stream.concat(own.stream(), addedHeaders(parent).stream()).toList();
    }

    private void headers(String mediaType) {
        String module = draft.module();
        List<String> passed = scope.all(module + "_pass_header").stream()
                .map(pass -> pass.arg(0).toLowerCase(Locale.ROOT))
                .toList();
        Set<String> removed = new LinkedHashSet<>();
        scope.all(module + "_hide_header").stream()
                .filter(hide -> draft.end().kind() == FlowEnding.Kind.PROXY && isEditable(hide, hide.arg(0)))
                .forEach(hide -> removed.add(hide.arg(0)));
        boolean passesHidden = passed.stream().anyMatch(name -> name.matches("server|x-accel-.*"));
        removed.removeIf("Server"::equalsIgnoreCase);
        if (passesHidden && draft.end().kind() == FlowEnding.Kind.PROXY) {
            removed.add("Server");
            Stream.of("Redirect", "Expires", "Limit-Rate", "Buffering", "Charset")
                    .forEach(name -> removed.add("X-Accel-" + name));
        }
        removed.removeIf(name -> passed.contains(name.toLowerCase(Locale.ROOT)));
        edits.add(Mapping.of("remove", removed.isEmpty() ? null : List.copyOf(removed)));
        ProxyTarget target = draft.end().kind() == FlowEnding.Kind.PROXY ? ProxyRoutes.target(draft) : null;
        if (!mediaType.isEmpty()) {
            put(false, "set", "Content-Type", mediaType.replace("%{", "%%{"));
        }
        expires();
        List<Directive> added = addedHeaders(scope);
        added.forEach(header -> add(header, "add"));
        NginxScope files = firstScope(draft.flow());

        RouteGuards.refuseMissing(draft, files.accumulated("more_set_headers"), scope.accumulated("more_set_headers"));
        RouteGuards.refuseMissing(
                draft,
                addedHeaders(files).stream()
                        .filter(header -> restrictsFiles(header, added))
                        .toList(),
                added);
        if (!added.equals(addedHeaders(files)) || !Objects.equals(scope.find("expires"), files.find("expires"))) {
            addedHeaders(files).stream()
                    .filter(header ->
                            lacks(added, header) && !header.arg(0).matches("(?i)cache-control|expires|pragma"))
                    .forEach(header -> add(header, "default"));
            draft.differs(
                    draft.flow().files.get(0).directive(),
                    draft.flow().page != null
                            ? "all files of this route get the headers of the index page's location too"
                            : "files and the backend share their response headers, and the files' own caching headers are left out");
        }
        protectPage(added);
        scope.accumulated("more_clear_headers").forEach(this::moreHeaders);
        scope.accumulated("more_set_headers").forEach(this::moreHeaders);
        edits.removeIf(Mapping::isEmpty);
        if (target != null && module.equals("proxy")) {
            // Last where the order does not matter, so that routes can share the other edits through their listener.
            boolean addsOwn = scope.find("more_set_headers") != null
                    || added.stream().anyMatch(header -> header.arg(0).matches("(?i)set-cookie|location|refresh"));
            edits.addAll(addsOwn ? 0 : edits.size(), new ResponseUrls(draft, target).edits());
        }
        if (draft.end().kind() == FlowEnding.Kind.PROXY && !passesHidden) {
            edits.add(0, hidingServer());
        }
        draft.route().put("response-headers", edits.isEmpty() ? null : Mapping.oneOrList(edits));
    }

    /** Any path of the route can lead to the page, so all of them get its protective headers. */
    private void protectPage(List<Directive> added) {
        IndexPages.Page page = draft.flow().page;
        if (page != null && page.share() == IndexPages.Share.SOME) {
            List<Directive> protective = addedHeaders(page.location()).stream()
                    .filter(header -> header.arg(0).matches(PROTECTIVE) && lacks(added, header))
                    .toList();
            RouteGuards.refuseMissing(
                    draft, page.location().accumulated("more_set_headers"), scope.accumulated("more_set_headers"));
            RouteGuards.refuseMissing(
                    draft,
                    protective.stream()
                            .filter(header -> restrictsFiles(header, added))
                            .toList(),
                    added);
            protective.forEach(header -> add(header, "default"));
            draft.differs(
                    page.location().block(),
                    "where this route falls back to the page, it sends only this location's security headers, and other files get them too");
        }
    }

    private static boolean lacks(List<Directive> added, Directive header) {
        return added.stream()
                .noneMatch(other -> other.arg(0).equalsIgnoreCase(header.arg(0))
                        && (other.arg(2).equals("always") || header.arg(2).isEmpty()));
    }

    static boolean isPrivate(NginxScope scope) {
        return addedHeaders(scope).stream().anyMatch(ResponseEdits::isPrivate);
    }

    private static boolean isPrivate(Directive header) {
        return header.arg(0).equalsIgnoreCase("Cache-Control")
                && header.arg(1).matches("(?is).*(?:private|no-store).*");
    }

    /** Whether this is a restriction that files cannot get on a route with another location's headers. */
    private boolean restrictsFiles(Directive header, List<Directive> applied) {
        return isPrivate(header)
                ? !isPrivate(scope)
                : header.arg(0).matches(PROTECTIVE)
                        && applied.stream()
                                .anyMatch(other -> other.arg(0).equalsIgnoreCase(header.arg(0))
                                        && !other.arg(1).equals(header.arg(1)));
    }

    private void add(Directive header, String operation) {
        String name = header.arg(0);
        NginxText text = draft.text(header.arg(1));
        if (RouteGuards.isCopied(scope, header) || !isEditable(header, name)) {
            return;
        }
        String missing = valueIfMissing(header);
        if (missing != null) {
            put(header.arg(2).equals("always"), "default", name, missing);
            return;
        }
        String value = value(header, name, text);
        if (name.equalsIgnoreCase("Alt-Svc") && text.start().startsWith("h3")) {
            draft.differsInGeneral(header, "left out; a listener with http3: on sends its own");
        } else if (value != null && name.matches("(?i)content-type|etag|last-modified")) {
            put(header.arg(2).equals("always"), "set", name, value);
        } else if (value != null && !value.isEmpty()) {
            put(header.arg(2).equals("always"), operation, name, value);
        }
    }

    /** The value of a map that supplies the header only if the backend sends none; otherwise null. */
    private @Nullable String valueIfMissing(Directive header) {
        return scope.all("map").stream()
                .filter(map -> map.arg(1).equals(header.arg(1))
                        && map.arg(0)
                                .equalsIgnoreCase(
                                        "$upstream_http_" + header.arg(0).replace('-', '_'))
                        && VariableTables.defaultValue(map).isEmpty())
                .map(VariableTables::entries)
                .filter(entries -> entries.size() == 1 && entries.get(0).arg(0).isEmpty())
                .map(entries -> entries.get(0).arg(1))
                .filter(value -> value.matches("[ -~&&[^$%]]+"))
                .findFirst()
                .orElse(null);
    }

    private @Nullable String value(Directive header, String name, NginxText text) {
        String value = NginxVariables.template(draft.flow(), text, true);
        if (value == null && (name.matches(PROTECTIVE) || name.matches(SEPARATING))) {
            draft.refuse(
                    header,
                    "Millrace lacks a variable of its value; set the header in response-headers or in the backend");
        } else if (value == null) {
            draft.differs(header, "left out, because Millrace lacks a variable of its value");
        }
        return value == null
                ? null
                : value.replaceAll("\\s*\\p{Cntrl}\\s*", " ").strip();
    }

    private boolean isEditable(Directive directive, String name) {
        if (!name.replaceFirst("\\*$", "").matches(BackendHeaders.NAME_FORM) || name.matches("(?i)proxy-auth.*")) {
            draft.refuse(directive, "Millrace cannot edit a header of this name; do that in the backend");
            return false;
        }
        return !name.matches(BackendHeaders.OWN);
    }

    /** Uses the last mapping for these statuses, unless that has the header already. */
    private void put(boolean always, String operation, String name, String value) {
        for (int i = edits.size() - 1; i >= 0; i--) {
            Mapping edit = edits.get(i);
            if (edit.get(operation) instanceof Mapping headers
                    && headers.entries().keySet().stream().anyMatch(name::equalsIgnoreCase)) {
                break;
            }
            if (edit.has("status") != always) {
                edit.child(operation).put(name, value);
                return;
            }
        }
        edits.add(Mapping.of("status", always ? null : SUCCESSES).put(operation, Mapping.of(name, value)));
    }

    private void expires() {
        Directive expires = scope.enabled("expires");
        String value = expires == null ? "off" : draft.text(expires.arg(0)).constant();
        if (expires == null || "off".equals(value) || "".equals(value)) {
            return;
        }
        Duration time = value == null ? null : NginxValues.time(value.replaceFirst("^[+-]", ""));
        if ("max".equals(value) || "epoch".equals(value)) {
            put(false, "set", "Cache-Control", "max".equals(value) ? "max-age=315360000" : "no-cache");
            put(
                    false,
                    "set",
                    "Expires",
                    "max".equals(value) ? "Thu, 31 Dec 2037 23:55:55 GMT" : "Thu, 01 Jan 1970 00:00:01 GMT");
        } else if (value != null && time != null) {
            put(false, "set", "Cache-Control", value.startsWith("-") ? "no-cache" : "max-age=" + time.toSeconds());
            draft.alwaysDiffers(expires);
        } else {
            expires.readAll();
            draft.differs(
                    expires,
                    "left out, because it depends on the response or" + " the time of day; set Cache-Control instead");
        }
    }

    private void moreHeaders(Directive more) {
        if (more.arg(0).startsWith("-")) {
            draft.refuse(more, "options are not translated; write response-headers with a status");
            return;
        }
        for (String argument : more.readAll()) {
            String name = argument.replaceFirst("(?s)\\s*:.*", "");
            List<NginxText> parts = more.name().equals("more_set_headers")
                    ? draft.text(argument).cut(':')
                    : List.of();
            String value = value(more, name, parts.size() > 1 ? parts.get(1) : NginxText.EMPTY);
            if (value != null && isEditable(more, name)) {
                if (value.isEmpty()) {
                    edits.add(Mapping.of("remove", List.of(name)));
                } else {
                    put(true, "set", name, value);
                }
            }
        }
    }

    private void compression() {
        List<String> modules =
                Stream.of("zstd", "brotli", "gzip").filter(scope::isOn).toList();
        if (modules.isEmpty()) {
            return;
        }
        List<String> types = Stream.concat(
                        Stream.of("text/html"),
                        modules.stream()
                                .flatMap(module -> scope.all(module + "_types").stream())
                                .flatMap(list -> list.readAll().stream()))
                .map(type -> type.equals("*") ? "*/*" : type.toLowerCase(Locale.ROOT))
                .filter(type -> type.matches("\\*/\\*|[\\w.+-]+/[\\w.+-]+"))
                .distinct()
                .limit(MAX_TYPES)
                .toList();
        Directive level = scope.find("gzip_comp_level");
        Directive minimum = scope.find("gzip_min_length");
        draft.route()
                .child("compression")
                .put(
                        "encodings",
                        modules.stream()
                                .map(module -> module.replace("brotli", "br"))
                                .toList())
                .put("types", types)
                .put(
                        "min-size",
                        minimum == null
                                ? null
                                : NginxValues.size(Math.min(
                                        1 << 30, draft.context().values().bytes(minimum, 20))))
                .put(
                        "level",
                        level == null
                                ? null
                                : Integer.valueOf(draft.context().values().number(level, level.arg(0), 1, 9)));
        draft.alwaysDiffers(Objects.requireNonNull(scope.find(modules.get(0))));
    }

    /** A route has one rate, so the lowest applies: that of its files, of its backend, or of reading from that. */
    private void rate() {
        long lowest = Long.MAX_VALUE;
        long after = Long.MAX_VALUE;
        for (NginxScope each : List.of(scope, firstScope(draft.flow()))) {
            boolean isSet = !draft.text(RATE_VARIABLE).variable().equals("limit_rate");
            long bytes = bytesPerSecond(each, "limit_rate", isSet ? RATE_VARIABLE : each.value("limit_rate", ""));
            if (bytes > 0) {
                lowest = Math.min(lowest, bytes);
                after = Math.min(after, draft.context().values().bytes(each.find("limit_rate_after"), 0));
            }
        }
        if (!scope.all("limit_rate").equals(firstScope(draft.flow()).all("limit_rate"))) {
            draft.differs(
                    draft.flow().files.get(0).directive(),
                    "the lower limit_rate applies to the files and their fallback");
        }
        Directive reading = draft.end().directive().name().equals("proxy_pass")
                        && scope.value("proxy_buffering", "on").equalsIgnoreCase("on")
                ? scope.find("proxy_limit_rate")
                : null;
        long read = reading == null ? 0 : bytesPerSecond(scope, reading.name(), reading.arg(0));
        if (read > 0) {
            // A buffer would read from the backend at full speed.
            draft.route()
                    .put(
                            "buffering",
                            (draft.route().get("buffering") instanceof Mapping own ? own : new Mapping())
                                    .put("response", "off"));
            lowest = Math.min(lowest, read);
            after = 0;
            if (draft.route().has("cache")) {
                draft.refuse(
                        Objects.requireNonNull(reading),
                        "the cache reads from the backend at full speed; use bandwidth-groups");
            }
        }
        if (lowest < Long.MAX_VALUE) {
            draft.route()
                    .child("response-rate")
                    .put("rate", Math.min(lowest * 8 / 1000, 10_000_000_000L) + "kbit")
                    .put("after", after == 0 ? null : NginxValues.size(after));
        }
    }

    /** 0 if there is no limit, or if it is refused. */
    private long bytesPerSecond(NginxScope location, String name, String argument) {
        String text = draft.text(argument).constant();
        long bytes = text == null ? -1 : text.isEmpty() ? 0 : NginxValues.bytes(text);
        if (bytes != 0 && bytes < MIN_BYTES_PER_SECOND) {
            draft.refuse(
                    Objects.requireNonNullElse(location.find(name), location.block()),
                    "the rate is below 8kbit, or depends on more than a route can match; set response-rate by hand");
            return 0;
        }
        return bytes;
    }
}
