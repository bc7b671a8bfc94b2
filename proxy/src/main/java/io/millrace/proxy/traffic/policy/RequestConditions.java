package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.policy.TextPart;
import io.millrace.proxy.config.policy.ValueMatch;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.route.Preflight;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.TargetForm;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The conditions of a route that the index of the route table does not decide. Immutable.
 *
 * <p>Headers count as the client sent them, also those that are not forwarded, such as Upgrade. Only regular expressions,
 * query parameters, files and sources allocate.
 */
@NullMarked
public final class RequestConditions {

    private RequestConditions() {}

    /** Null if the match has no conditions. In file order they include its path. */
    public static @Nullable Predicate<RouteRequest> of(MatchConfig match, RouteOrder order, FilePresence files) {
        List<Predicate<RouteRequest>> all =
                new ArrayList<>(order == RouteOrder.FILE ? TargetConditions.of(match) : List.of());
        addOthers(match, files, all);
        return all.isEmpty() ? null : allOf(all);
    }

    /** All conditions of a match, those on the host and path included. */
    public static Predicate<RouteRequest> all(MatchConfig match, FilePresence files) {
        List<Predicate<RouteRequest>> all = new ArrayList<>(TargetConditions.of(match));
        if (!match.hosts().isEmpty()) {
            all.add(0, RouteTable.hostIn(match.hosts()));
        }
        addOthers(match, files, all);
        return allOf(all);
    }

    /** Whether a request meets any of these matches, which have no {@code not}. An ambiguous path does. */
    public static Predicate<Request> anyOf(List<MatchConfig> matches, FilePresence files) {
        List<Predicate<RouteRequest>> tests =
                matches.stream().map(match -> all(match, files)).toList();
        return request -> {
            RouteRequest routed = request.owner().routeRequest();
            for (int i = 0; i < tests.size(); i++) {
                PathView view = TargetConditions.view(matches.get(i));
                if (!routed.lookAt(view)
                        || (view == PathView.DECODED && hasOtherSeparator(routed))
                        || tests.get(i).test(routed)) {
                    return true;
                }
            }
            return false;
        };
    }

    /** Servlet containers cut a segment at a semicolon, and servers on Windows read a backslash as a slash. */
    private static boolean hasOtherSeparator(RouteRequest request) {
        for (int at = request.pathStart(); at < request.pathEnd(); at++) {
            if (request.path()[at] == ';' || request.path()[at] == '\\') {
                return true;
            }
        }
        return false;
    }

    private static void addOthers(MatchConfig match, FilePresence files, List<Predicate<RouteRequest>> all) {
        if (!match.methods().isEmpty()) {
            // Some backends read "post" as POST.
            Texts methods = new Texts(match.methods(), TextPart.WHOLE, true);
            all.add(request -> {
                Preflight announced = request.announced();
                if (announced != null) {
                    return match.methods().stream().anyMatch(announced.method()::equalsIgnoreCase);
                }
                RequestHead head = request.head();
                return methods.matches(head.bytes(), head.methodStart(), head.methodEnd());
            });
        }
        if (match.scheme() != null) {
            all.add(request -> Scheme.of(request.https()) == match.scheme());
        }
        if (!match.sources().isEmpty()) {
            Networks sources = new Networks(match.sources(), List.of(), false);
            all.add(request -> {
                byte[] source = request.source();
                return source != null && sources.contains(source);
            });
        }
        match.headers().forEach(header -> all.add(header(header)));
        match.query().forEach(parameter -> all.add(parameter(parameter)));
        match.raw().forEach(part -> all.add(raw(part)));
        if (match.file() != null) {
            BooleanSupplier file = files.of(match.file());
            all.add(0, request -> request.decideOnce(file));
        }
        match.not().forEach(excluded -> all.add(all(excluded, files).negate()));
    }

    /** A missing query is empty, and an empty one is not present. */
    private static Predicate<RouteRequest> raw(ValueMatch match) {
        ValueCondition test = new ValueCondition(match, false);
        boolean onlyQuery = match.name().equals("query");
        boolean onlyPresence = match.values().isEmpty() && match.regex() == null;
        return request -> {
            RequestHead head = request.head();
            byte[] bytes = head.bytes();
            int end = head.targetEnd();
            int start = onlyQuery ? Math.min(head.pathEnd() + 1, end) : head.pathStart();
            if (!onlyQuery && start == head.pathEnd()) {
                // The backend gets http://host?a as /?a.
                bytes = ("/" + new String(bytes, start, end - start, ISO_8859_1)).getBytes(ISO_8859_1);
                start = 0;
                end = bytes.length;
            }
            return onlyPresence
                    ? (start < end) == match.present()
                    : test.passes(bytes, start, end) && (onlyQuery || passesWithOwnPath(test, request));
        };
    }

    /** A route that matches only the target as sent must not hide the guard of the file that it leads to. */
    private static boolean passesWithOwnPath(ValueCondition test, RouteRequest request) {
        String path = request.ownPath();
        if (path == null) {
            return true;
        }
        RequestHead head = request.head();
        String query = new String(head.bytes(), head.pathEnd(), head.targetEnd() - head.pathEnd(), ISO_8859_1);
        byte[] target = (path + query).getBytes(ISO_8859_1);
        return test.passes(target, 0, target.length);
    }

    private static Predicate<RouteRequest> allOf(List<Predicate<RouteRequest>> conditions) {
        if (conditions.size() == 1) {
            return conditions.get(0);
        }
        return request -> {
            for (int i = 0; i < conditions.size(); i++) {
                if (!conditions.get(i).test(request)) {
                    return false;
                }
            }
            return true;
        };
    }

    private static Predicate<RouteRequest> header(ValueMatch match) {
        HeaderName name = HeaderName.of(match.name());
        ValueCondition test = new ValueCondition(match, name.kind() == FieldName.UPGRADE);
        boolean forHost = name.kind() == FieldName.HOST;
        boolean onlyPresence = match.values().isEmpty() && match.regex() == null;
        return request -> {
            Preflight announced = request.announced();
            if (announced != null && announced.hasHeader(match.name())) {
                return onlyPresence ? match.present() : announced.guess();
            }
            RequestHead head = request.head();
            if (forHost && head.targetForm() == TargetForm.ABSOLUTE) {
                // The backend gets this authority as Host, whatever the client's header says.
                return test.passes(head.bytes(), head.authorityStart(), head.authorityEnd()) == match.present();
            }
            for (int field = 0; field < head.fieldCount(); field++) {
                if (name.matches(head, field)
                        && request.believes(field)
                        && test.passes(head.bytes(), head.valueStart(field), head.valueEnd(field))) {
                    return match.present();
                }
            }
            return !match.present();
        };
    }

    private static Predicate<RouteRequest> parameter(ValueMatch match) {
        ValueCondition test = new ValueCondition(match, false);
        return request -> {
            for (String value : QueryParameters.values(request.head(), match.name())) {
                if (test.passes(value.getBytes(ISO_8859_1), 0, value.length())) {
                    return match.present();
                }
            }
            return !match.present();
        };
    }
}
