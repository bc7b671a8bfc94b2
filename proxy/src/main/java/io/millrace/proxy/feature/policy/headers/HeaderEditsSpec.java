package io.millrace.proxy.feature.policy.headers;

import com.google.re2j.Pattern;
import io.millrace.healthcheck.probe.Probe.StatusRange;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.SectionOrList;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.config.value.HeaderValuesType;
import io.millrace.proxy.config.value.ProbeTypes;
import io.millrace.proxy.config.value.RegexType;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.feature.policy.headers.HeaderEditsConfig.Edit;
import io.millrace.proxy.feature.policy.headers.HeaderEditsConfig.Operation;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code request-headers} or {@code response-headers}. */
@NullMarked
public final class HeaderEditsSpec {

    private static final int MAX_REMOVALS = 64;
    private static final int MAX_GROUPS = 32;
    private static final int MAX_STATUS_RANGES = 32;
    private static final ValueTemplate NO_VALUE = ValueTemplate.literal("");
    private static final HeaderEditsSpec REQUEST = new HeaderEditsSpec(ValueTemplate.Phase.REQUEST);
    private static final HeaderEditsSpec RESPONSE = new HeaderEditsSpec(ValueTemplate.Phase.RESPONSE);

    private static final Key<List<Located<StatusRange>>> STATUS = Key.optional(
            "status",
            new ListType<>("statuses or ranges", ProbeTypes.status(), 1, MAX_STATUS_RANGES, true),
            "any",
            "Apply the edits of this mapping only to responses with such a status");

    private static final Key<List<Located<Values>>> REQUEST_KEY = Key.optional(
            HeaderEditsConfig.REQUEST,
            new SectionOrList(new Section(REQUEST.operations()), MAX_GROUPS),
            "none",
            "Edits of the headers that backends get. On a route, off skips the listener's (http only)");
    private static final Key<List<Located<Values>>> RESPONSE_KEY = Key.optional(
            HeaderEditsConfig.RESPONSE,
            new SectionOrList(
                    new Section(Stream.concat(Stream.of(STATUS), RESPONSE.operations().stream())
                            .toList()),
                    MAX_GROUPS),
            "none",
            "Edits of the headers that clients get, also in local responses and errors. On a route, off skips the"
                    + " listener's (http only)");

    private final Key<List<Located<String>>> remove;
    private final Key<List<Located<Pattern>>> removeRegex;
    private final ReplaceSpec replace;
    private final Key<Map<String, ValueTemplate>> set;
    private final Key<Map<String, ValueTemplate>> orDefault;
    private final Key<Map<String, ValueTemplate>> add;

    private HeaderEditsSpec(ValueTemplate.Phase phase) {
        boolean request = phase == ValueTemplate.Phase.REQUEST;
        HeaderValuesType values = new HeaderValuesType(EditableHeaders.name(request), phase, request);
        remove = Key.optional(
                "remove",
                ListType.of("header names", EditableHeaders.nameOrPrefix(request), 0, MAX_REMOVALS),
                "none",
                "Headers to remove first; a final * matches any rest of the name");
        removeRegex = Key.optional(
                "remove-regex",
                ListType.of(
                        "regular expressions", RegexType.of("a regular expression such as -debug$"), 0, MAX_REMOVALS),
                "none",
                "Also remove the headers in whose name one of these is found, in any case");
        replace = new ReplaceSpec(phase);
        set = Key.optional(
                "set",
                new HeaderValuesType(EditableHeaders.name(false), phase, request),
                "none",
                "Headers that replace all of their name");
        orDefault = Key.optional("default", values, "none", "Headers to add if there is none of their name");
        add = Key.optional("add", values, "none", "Headers to add beside those of their name");
    }

    private List<Key<?>> operations() {
        return List.of(remove, removeRegex, replace.key, set, orDefault, add);
    }

    private static boolean hasClaims(@Nullable Map<String, ValueTemplate> headers) {
        return headers != null && headers.values().stream().anyMatch(ValueTemplate::usesClaims);
    }

    private boolean usesClaims(List<Located<Values>> groups) {
        return CrossChecks.present(groups).stream()
                .anyMatch(group -> Stream.of(set, orDefault, add)
                        .anyMatch(key -> hasClaims(group.value().of(key))));
    }

    private HeaderEditsConfig build(String key, List<Located<Values>> groups) {
        return new HeaderEditsConfig(
                key,
                groups.stream().flatMap(group -> edits(group.value()).stream()).toList());
    }

    private List<Edit> edits(Values values) {
        List<StatusRange> statuses =
                values.items(STATUS).stream().map(Located::value).toList();
        List<Edit> edits = new ArrayList<>();
        for (Located<String> name : values.items(remove)) {
            edits.add(new Edit(Operation.REMOVE, name.value(), NO_VALUE, statuses));
        }
        for (Located<Pattern> regex : values.items(removeRegex)) {
            Pattern names = RegexType.ignoringCase(regex.value());
            edits.add(new Edit(Operation.REMOVE, names.pattern(), NO_VALUE, statuses, names, List.of()));
        }
        replace.build(values)
                .forEach(
                        (name, rules) -> edits.add(new Edit(Operation.REPLACE, name, NO_VALUE, statuses, null, rules)));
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

    /** The policy {@code request-headers}. */
    public static final class OfRequests extends PolicyType<List<Located<Values>>, HeaderEditsConfig> {

        public OfRequests() {
            super(REQUEST_KEY, Phase.FORWARDING, Merge.ADD);
        }

        @Override
        public HeaderEditsConfig build(List<Located<Values>> groups) {
            return REQUEST.build(HeaderEditsConfig.REQUEST, groups);
        }

        @Override
        public void check(Located<List<Located<Values>>> groups, Reading reading) {
            CrossChecks.present(groups.value()).forEach(group -> checkGroup(group, reading));
        }

        private static void checkGroup(Located<Values> edits, Reading reading) {
            REQUEST.replace.check(edits.value(), reading);
            for (Key<Map<String, ValueTemplate>> key : List.of(REQUEST.orDefault, REQUEST.add)) {
                if (hasClaims(edits.value().of(key))) {
                    reading.refuse(
                            edits.value().located(key).spot(),
                            key.name() + " keeps the client's header, which could pass for the claim (expected: set)");
                }
            }
        }

        @Override
        public boolean usesClaims(List<Located<Values>> groups) {
            return REQUEST.usesClaims(groups);
        }

        @Override
        public void compile(HeaderEditsConfig config, PolicyContext context, PlanBuilder plan) {
            if (!config.edits().isEmpty()) {
                plan.editRequests(new HeaderEdits(config, context));
                plan.keepBackendHeadIf(config.usesBackendHeaders());
            }
        }

        @Override
        public List<String> habits() {
            return List.of("listeners : proxysetheader|setheader : write request-headers: { set: { NAME: VALUE } }");
        }
    }

    /** The policy {@code response-headers}. */
    public static final class OfResponses extends PolicyType<List<Located<Values>>, HeaderEditsConfig> {

        public OfResponses() {
            super(RESPONSE_KEY, Phase.RESPONSE, Merge.ADD);
        }

        @Override
        public HeaderEditsConfig build(List<Located<Values>> groups) {
            return RESPONSE.build(HeaderEditsConfig.RESPONSE, groups);
        }

        @Override
        public boolean usesClaims(List<Located<Values>> groups) {
            return RESPONSE.usesClaims(groups);
        }

        /** A status in a list item of its own would leave the next item's edits without a condition. */
        @Override
        public void check(Located<List<Located<Values>>> groups, Reading reading) {
            for (Located<Values> group : CrossChecks.present(groups.value())) {
                RESPONSE.replace.check(group.value(), reading);
                if (group.value().says(STATUS) && RESPONSE.operations().stream().noneMatch(group.value()::says)) {
                    reading.refuse(
                            group.spot(),
                            "status without edits (expected: remove, replace, set, default or add in the same mapping)");
                }
            }
        }

        @Override
        public void compile(HeaderEditsConfig config, PolicyContext context, PlanBuilder plan) {
            if (!config.edits().isEmpty()) {
                plan.filterResponses(new HeaderEdits(config, context));
                plan.keepBackendHeadIf(config.usesBackendHeaders());
            }
        }

        @Override
        public List<String> habits() {
            return List.of("listeners : addheader|expires : write response-headers: { add: { NAME: VALUE } }");
        }
    }
}
