package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the action and the policies of a route from the state in which its rules ended. */
@NullMarked
final class RouteBodies {

    private RouteBodies() {}

    static Mapping write(Mapping action, RuleState state, List<Criterion> match, BindContext bind, HaproxyModel model) {
        Mapping body = new Mapping().putAll(action);
        if (!bind.http()) {
            return body;
        }
        body.put("auth", state.policies.get("auth"))
                .put("rate-limit", state.policies.get("rate-limit"))
                .put("concurrency-limit", state.policies.get("concurrency-limit"));
        ProxySection backend = state.backend;
        List<ProxySection> sections = backend == null ? List.of(bind.frontend()) : List.of(backend, bind.frontend());
        sections.forEach(section -> section.add(ProxySection.Role.HTTP));
        if (action.has("pool") && backend != null) {
            sections.forEach(section -> section.add(ProxySection.Role.FORWARDS));
            body.put("retries", retries(backend))
                    .put(
                            "buffering",
                            sections.stream()
                                            .filter(section -> section.has("option http-buffer-request"))
                                            .toList()
                                            .isEmpty()
                                    ? null
                                    : buffering())
                    .putAll(state.policies)
                    .put("rewrite", state.rewrite == null ? null : unlessEmpty(state.rewrite.write(match)))
                    .put(
                            "request-headers",
                            oneOrList(withProxyReports(requestHeaders(state, backend, bind, model), backend, bind)))
                    .put("compression", compression(sections));
            FastCgiApp app = FastCgiApp.of(backend, model);
            if (app != null) {
                app.write(body, state);
            }
        }
        if (backend != null) {
            Mapping pages = new ErrorFiles(model).pages(backend).putAll(body.child("error-pages"));
            new ErrorFiles(model).pages(bind.frontend()).entries().forEach((status, page) -> {
                if (page.equals(pages.get(status))) {
                    pages.put(status, null);
                }
            });
            body.put("error-pages", unlessEmpty(pages));
        }
        List<Mapping> edits = new ArrayList<>();
        for (RuleState.ResponseEdits edit : state.responseEdits) {
            edit.changes()
                    .write()
                    .forEach(step -> edits.add(Mapping.of("status", oneOrList(edit.statuses()))
                            .putAll(edit.ifMissing() ? Mapping.of("default", step.get("add")) : step)));
        }
        return body.put("response-headers", oneOrList(edits));
    }

    /** HAProxy waits for one buffer of the request at most. */
    static Mapping buffering() {
        return Mapping.of("request", "16KiB").put("response", "off");
    }

    private static @Nullable Object oneOrList(List<?> items) {
        return items.isEmpty() ? null : Mapping.oneOrList(items);
    }

    /** Null for Millrace's default. */
    private static @Nullable Mapping retries(ProxySection backend) {
        Directive causes = backend.last("retry-on");
        String count = backend.value("retries");
        if (causes != null && causes.args().stream().allMatch(cause -> cause.matches("none|conn-failure"))) {
            return Mapping.of("count", 0);
        }

        List<Integer> statuses = (causes == null ? List.<String>of() : causes.args())
                .stream()
                        .flatMap(cause -> cause.equals("all-retryable-errors")
                                ? Stream.of("500", "502", "503", "504")
                                : Stream.of(cause))
                        .filter(cause -> cause.matches("[45][0-9][0-9]"))
                        .map(Integer::valueOf)
                        .distinct()
                        .toList();
        boolean counted = count.matches(statuses.isEmpty() ? "[01]" : "[0-9]");
        return unlessEmpty(Mapping.of("count", counted ? Integer.valueOf(count) : null)
                .put("statuses", count.equals("0") ? null : oneOrList(statuses)));
    }

    private static HeaderChanges requestHeaders(
            RuleState state, ProxySection backend, BindContext bind, HaproxyModel model) {
        HeaderChanges headers = model.forwardFor(bind.frontend())
                .addTo(state.headers, backend, model.trustsProxies(bind.frontend()) ? "%{real_client}" : "%{client}");
        String idHeader = bind.frontend().value("unique-id-header");
        if (!idHeader.isEmpty() && bind.frontend().has("unique-id-format")) {
            headers = headers.add(idHeader, "%{request_id}");
        }
        for (String name : unsentHeaders(backend, bind.frontend())) {
            headers = headers.remove(name);
        }
        Map<String, List<String>> defaults = Map.of(
                "X-Forwarded-For", List.of("%{client}", "%{real_client}"),
                "X-Forwarded-Proto", List.of(bind.scheme()),
                "X-Forwarded-Host", List.of(FormatText.HOST_HEADER),
                "X-Request-Id", List.of("%{request_id}"));
        for (Map.Entry<String, List<String>> own : defaults.entrySet()) {
            // Millrace keeps the values of a trusted proxy, so a rule that replaces them must stay.
            if (!model.trustsProxies(bind.frontend())
                    || !headers.pending(own.getKey()).removes()) {
                headers = headers.withoutDefault(own.getKey(), own.getValue());
            }
        }
        return headers.withoutDefault("Host", List.of(FormatText.HOST_HEADER));
    }

    /** The mappings of the changes, after one that restores the headers which the rules read and keep. */
    private static List<Mapping> withProxyReports(HeaderChanges changes, ProxySection backend, BindContext bind) {
        Mapping restored = new Mapping();
        Stream.of(bind.frontend(), backend)
                .flatMap(section -> section.proxyReports().stream())
                .filter(name -> !changes.pending(name).removes())
                .forEach(name -> restored.child("set").put(name, ProxyReports.asSent(name)));
        return Stream.concat(Stream.ofNullable(unlessEmpty(restored)), changes.write().stream())
                .toList();
    }

    /** Headers that only HAProxy writes. A backend that trusts them must not get a client's. */
    private static List<String> unsentHeaders(ProxySection backend, ProxySection frontend) {
        List<String> names = new ArrayList<>();
        for (Directive line : Condition.union(frontend.all("option originalto"), backend.all("option originalto"))) {
            names.add(Objects.requireNonNullElse(Words.after(line.args(), "header"), "X-Original-To"));
        }
        if (backend.has("option forwarded")) {
            names.add("Forwarded");
        }
        names.add(backend.value("http-send-name-header"));
        return names.stream()
                .filter(name -> name.matches("(?i)(?!host$)[\\w.-]{1,64}"))
                .toList();
    }

    /** The backend's algorithms and types each override those of the frontend. */
    private static List<String> compressionList(List<ProxySection> sections, String name) {
        List<List<String>> lists = sections.stream()
                .map(section -> section.matching("compression " + name + "(-res)?").stream()
                        .flatMap(line -> line.readAll().stream())
                        .toList())
                .filter(list -> !list.isEmpty())
                .toList();
        return lists.isEmpty() ? List.of() : lists.get(0);
    }

    private static @Nullable Mapping compression(List<ProxySection> sections) {
        List<String> written = compressionList(sections, "type");
        if (compressionList(sections, "algo").stream().allMatch("identity"::equals)) {
            return null;
        }
        // HAProxy compares the start of the type.
        List<String> types = written.stream()
                .map(type -> Words.lower(type).replaceFirst("[;,].*", "").replaceFirst("^(\\w+)/?$", "$1/*"))
                .filter(type -> type.matches("[\\w.+-]+/([\\w.+-]+|\\*)"))
                .distinct()
                .toList();
        return Mapping.of("encodings", List.of("gzip")).put("types", types.isEmpty() ? null : types);
    }

    private static @Nullable Mapping unlessEmpty(Mapping mapping) {
        return mapping.isEmpty() ? null : mapping;
    }
}
