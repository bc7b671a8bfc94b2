package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.FlowEnding.Kind;
import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates {@code error_page} where it leads to a file or a fixed text. */
@NullMarked
final class NginxErrorPages {

    private static final int MAX_BYTES = 256 << 10;

    private NginxErrorPages() {}

    static @Nullable Directive find(NginxScope scope, int status) {
        return scope.all("error_page").stream()
                .filter(page -> page.args().contains(Integer.toString(status)))
                .findFirst()
                .orElse(null);
    }

    static String target(Directive page) {
        return page.arg(Math.max(0, page.args().size() - 1));
    }

    /** Whether the response takes the status of what the page leads to. */
    static boolean isFallback(Directive page) {
        return (page.args().contains("=") || page.args().contains("=200"))
                && !RewriteScript.isAbsoluteUrl(target(page));
    }

    static boolean canShowOn(Mapping route) {
        return !route.has("redirect") && !(route.get("respond") instanceof Mapping respond && respond.has("body"));
    }

    static void write(RouteDraft draft) {
        Map<String, Object> pages = new TreeMap<>();
        boolean forwards = draft.end().kind() == Kind.PROXY;
        boolean intercepts = forwards && draft.scope().isOn(draft.module() + "_intercept_errors");
        for (Directive page : draft.scope().all("error_page")) {
            List<String> statuses = page.readAll().stream()
                    .filter(arg -> arg.matches("[3-5][0-9][0-9]"))
                    .toList();
            List<FlowEnding> ends = ends(draft, page);
            if (ends.size() == 1 && tryAddText(draft, page, ends.get(0), statuses, intercepts, pages)) {
                InternalRequests.checkErrorPage(draft, ends.get(0).flow().scope);
                continue;
            }
            String file = isFallback(page) ? null : file(draft, ends);
            if (file != null && !new File(file).isFile()) {
                // Without the page, clients would see the backend's error, so check must fail until it exists.
                draft.context()
                        .out()
                        .needsAction(
                                page,
                                intercepts
                                        ? "the page is not on this machine; copy it here"
                                        : "left out, because the page is not on this machine; add it to error-pages");
                if (!intercepts) {
                    continue;
                }
            }
            ends.stream()
                    .filter(end -> file != null && file.equals(StaticRoutes.fixedFile(end)))
                    .forEach(end -> InternalRequests.checkErrorPage(draft, end.flow().scope));
            if (file == null && intercepts) {
                draft.refuse(
                        page,
                        "only a file on this machine can replace a backend's error, so clients would see its body; add one to error-pages");
            } else if (file == null && !page.equals(draft.flow().errorPage)) {
                draft.differsInGeneral(
                        page,
                        isFallback(page) || !target(page).matches("/(?!.*\\.php).*")
                                ? "followed only after a missing file, or with = after a return; other"
                                        + " errors keep their status and Millrace's page"
                                : "left out, because the page is not a file of at most"
                                        + " 256 KiB on this machine; add it to error-pages");
            }
            for (String status : statuses) {
                if (file != null && status.compareTo("400") >= 0) {
                    pages.putIfAbsent(
                            status, intercepts ? Mapping.of("file", file).put("backend", true) : file);
                }
            }
            if (file != null
                    && (page.args().stream().anyMatch(arg -> arg.startsWith("="))
                            || statuses.stream().anyMatch(status -> status.matches("3..|49.")))) {
                draft.differsInGeneral(
                        page, "the page keeps the error's status, and only replaces errors from 400 that Millrace has");
            }
        }
        // Where nginx has 502 for a backend that it cannot reach, Millrace has 503.
        if (pages.get("502") instanceof String file) {
            pages.putIfAbsent("503", file);
        } else if (pages.get("502") instanceof Mapping page) {
            pages.putIfAbsent("503", new Mapping().putAll(page).put("backend", null));
        }
        pages.forEach((status, page) -> draft.route().child("error-pages").put(status, page));
    }

    private static List<FlowEnding> ends(RouteDraft draft, Directive page) {
        NginxScope named =
                target(page).startsWith("@") ? draft.flow().server.locations().named(target(page)) : null;
        if (named != null) {
            List<FlowEnding> ends = withSameFiles(draft, RequestPhases.probe(draft.context(), draft.flow(), named));
            return ends.size() == 1 ? ends : List.of();
        }
        return target(page).matches("/[^$?]*")
                ? withSameFiles(draft, RequestPhases.probe(draft.context(), draft.flow(), target(page)))
                : List.of();
    }

    /** A page is chosen once, by the files that the route asks for and those that exist now. */
    private static List<FlowEnding> withSameFiles(RouteDraft draft, List<FlowEnding> ends) {
        List<FlowEnding> possible = ends.stream()
                .filter(end -> testedFiles(end.flow()).stream()
                        .allMatch(file -> testedFiles(draft.flow()).contains(file) || new File(file.value()).exists()))
                .toList();
        return possible.stream()
                .filter(end -> !testedFiles(end.flow()).isEmpty())
                .findFirst()
                .map(List::of)
                .orElse(possible);
    }

    private static List<TextPattern> testedFiles(RequestFlow flow) {
        return flow.requests().patterns(RequestCheck.Subject.FILE);
    }

    /** Adds the pages for a location that returns an error with a fixed body. */
    private static boolean tryAddText(
            RouteDraft draft,
            Directive page,
            FlowEnding end,
            List<String> statuses,
            boolean intercepts,
            Map<String, Object> pages) {
        NginxScope location = end.flow().scope;
        String body = end.directive().arg(1);
        String type = location.value("default_type", "text/plain");
        List<List<String>> sent =
                draft.scope().all("add_header").stream().map(Directive::args).toList();
        if (end.kind() != Kind.RETURN
                || end.status() < 400
                || !end.flow().files.isEmpty()
                || !body.matches("[^$\\x00]+")
                || !type.matches("[ -~]+")
                || page.args().stream().anyMatch(arg -> arg.matches("=.+|3..|49."))
                || !location.all("add_header").stream().map(Directive::args).allMatch(sent::contains)) {
            return false;
        }
        for (String status : statuses) {
            pages.putIfAbsent(
                    status,
                    Mapping.of(
                                    "text",
                                    "HTTP/1.1 " + (isFallback(page) ? Integer.toString(end.status()) : status)
                                            + "\nContent-Type: " + type + "\n\n" + body)
                            .put("backend", intercepts ? true : null));
        }
        return true;
    }

    private static @Nullable String file(RouteDraft draft, List<FlowEnding> ends) {
        return ends.stream()
                .filter(end -> RouteGuards.addsNothing(end.flow(), draft.flow()))
                .map(StaticRoutes::fixedFile)
                .filter(name -> name != null && name.startsWith("/") && new File(name).length() <= MAX_BYTES)
                .findFirst()
                .orElse(null);
    }
}
