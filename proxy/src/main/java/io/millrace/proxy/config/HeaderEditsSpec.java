package io.millrace.proxy.config;

import io.millrace.healthcheck.probe.Probe.StatusRange;
import io.millrace.proxy.config.HeaderEditsConfig.Edit;
import io.millrace.proxy.config.HeaderEditsConfig.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code request-headers} or {@code response-headers}. */
@NullMarked
final class HeaderEditsSpec {

    private static final int MAX_NAME = 128;
    private static final int MAX_REMOVALS = 64;
    private static final int MAX_GROUPS = 32;
    private static final int MAX_STATUS_RANGES = 32;
    private static final String NAME_FORM = "[!#$%&'+.^_`|~0-9A-Za-z-]+";

    /** Headers that frame a message or concern one connection. Millrace writes them itself. */
    private static final Set<String> FIXED = Set.of(
            "connection",
            "content-length",
            "expect",
            "http2-settings",
            "keep-alive",
            "proxy-authenticate",
            "proxy-authorization",
            "proxy-connection",
            "te",
            "trailer",
            "transfer-encoding",
            "upgrade");

    private static final HeaderEditsSpec REQUEST = new HeaderEditsSpec(ValueTemplate.Phase.REQUEST);
    private static final HeaderEditsSpec RESPONSE = new HeaderEditsSpec(ValueTemplate.Phase.RESPONSE);

    private static final Key<List<Located<StatusRange>>> STATUS = Key.optional(
            "status",
            new ListType<>("statuses or ranges", ProbeTypes.status(), 1, MAX_STATUS_RANGES, true),
            "any",
            "Apply the edits of this mapping only to responses with such a status");

    static final Key<Values> REQUEST_KEY = Key.optional(
            HeaderEditsConfig.REQUEST,
            new Section(REQUEST.operations()),
            "none",
            "Edits of the headers that backends get. On a route, off skips the listener's (http only)");
    static final Key<List<Located<Values>>> RESPONSE_KEY = Key.optional(
            HeaderEditsConfig.RESPONSE,
            new SectionOrList(
                    new Section(Stream.concat(Stream.of(STATUS), RESPONSE.operations().stream())
                            .toList()),
                    MAX_GROUPS),
            "none",
            "Edits of the headers that clients get, also in local responses and errors. On a route, off skips the"
                    + " listener's (http only)");

    private final Key<List<Located<String>>> remove;
    private final Key<Map<String, ValueTemplate>> set;
    private final Key<Map<String, ValueTemplate>> orDefault;
    private final Key<Map<String, ValueTemplate>> add;

    private HeaderEditsSpec(ValueTemplate.Phase phase) {
        boolean request = phase == ValueTemplate.Phase.REQUEST;
        ScalarType<String> pattern = Scalars.text(
                "a header name such as X-Debug, or a prefix such as X-Internal-*",
                MAX_NAME,
                NAME_FORM + "\\*?",
                text -> editable(text, request));
        HeaderValuesType values = new HeaderValuesType(name(request), phase, request);
        remove = Key.optional(
                "remove",
                ListType.of("header names", pattern, 0, MAX_REMOVALS),
                "none",
                "Headers to remove first; a final * matches any rest of the name");
        set = Key.optional(
                "set",
                new HeaderValuesType(name(false), phase, request),
                "none",
                "Headers that replace all of their name");
        orDefault = Key.optional("default", values, "none", "Headers to add if there is none of their name");
        add = Key.optional("add", values, "none", "Headers to add beside those of their name");
    }

    /** The name of a header that may be edited. A request has exactly one Host, so it can only be set. */
    static ScalarType<String> name(boolean refusesHost) {
        return Scalars.text(
                "a header name such as X-Real-IP", MAX_NAME, NAME_FORM, text -> editable(text, refusesHost));
    }

    private static String editable(String name, boolean refusesHost) throws Refused {
        String lowerCase = name.toLowerCase(Locale.ROOT);
        if (FIXED.contains(lowerCase)) {
            throw new Refused("framing or hop-by-hop header", "another header; Millrace writes this one itself");
        }
        if (refusesHost && lowerCase.equals("host")) {
            throw new Refused("cannot add or remove", "Host under set, or rewrite.host");
        }
        return name;
    }

    private List<Key<?>> operations() {
        return List.of(remove, set, orDefault, add);
    }

    static PolicyConfig buildRequest(Values values) {
        return new HeaderEditsConfig(HeaderEditsConfig.REQUEST, REQUEST.edits(values));
    }

    static PolicyConfig buildResponse(List<Located<Values>> groups) {
        return new HeaderEditsConfig(
                HeaderEditsConfig.RESPONSE,
                groups.stream()
                        .flatMap(group -> RESPONSE.edits(group.value()).stream())
                        .toList());
    }

    /** A status in a list item of its own would leave the next item's edits without a condition. */
    static void checkResponse(Located<List<Located<Values>>> groups, Reading reading) {
        for (Located<Values> group : CrossChecks.present(groups.value())) {
            if (group.value().says(STATUS) && RESPONSE.operations().stream().noneMatch(group.value()::says)) {
                reading.refuse(
                        group.spot(),
                        "status without edits (expected: remove, set, default or add in the same mapping)");
            }
        }
    }

    private List<Edit> edits(Values values) {
        List<StatusRange> statuses =
                values.items(STATUS).stream().map(Located::value).toList();
        List<Edit> edits = new ArrayList<>();
        for (Located<String> name : values.items(remove)) {
            edits.add(new Edit(Operation.REMOVE, name.value(), ValueTemplate.literal(""), statuses));
        }
        addAll(edits, Operation.SET, values.of(set), statuses);
        addAll(edits, Operation.DEFAULT, values.of(orDefault), statuses);
        addAll(edits, Operation.ADD, values.of(add), statuses);
        return edits;
    }

    private static void addAll(
            List<Edit> edits,
            Operation operation,
            @Nullable Map<String, ValueTemplate> headers,
            List<StatusRange> statuses) {
        if (headers != null) {
            headers.forEach((name, value) -> edits.add(new Edit(operation, name, value, statuses)));
        }
    }
}
