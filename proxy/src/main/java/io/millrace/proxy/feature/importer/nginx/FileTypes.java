package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.NginxParser;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.FileAttempt;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Translates {@code types} where it keeps browsers from running files, as in a directory of uploads. */
@NullMarked
final class FileTypes {

    private static final List<String> ACTIVE_EXTENSIONS = List.of("html", "htm", "shtml", "xhtml", "svg", "xml", "js");
    private static final String ACTIVE_TYPE = "(?i)[^;]*(?:html|xml|script)(?:;.*)?";

    private static final TextPattern NO_EXTENSION = Objects.requireNonNull(TextPattern.regex("/[^./]+$", false));

    private final List<Directive> blocks;
    private final Map<String, String> byExtension = new LinkedHashMap<>();
    /** The type of the extensions that are not listed; "" if Millrace's own types stand in for mime.types. */
    private final String otherwise;

    private FileTypes(NginxScope scope) {
        NginxScope owner = scope;
        while (owner.own("types").isEmpty() && !includesStandardTypes(owner) && owner.parent() != null) {
            owner = Objects.requireNonNull(owner.parent());
        }
        blocks = owner.own("types");
        otherwise = blocks.isEmpty()
                        || (includesStandardTypes(owner) && blocks.stream().noneMatch(FileTypes::isStandard))
                ? ""
                : scope.value("default_type", "text/plain");
        blocks.stream()
                .flatMap(block -> block.children(NginxParser.ENTRY).stream())
                .forEach(entry -> entry.args().stream()
                        .skip(1)
                        .forEach(extension -> byExtension.put(extension.toLowerCase(Locale.ROOT), entry.arg(0))));
    }

    private FileTypes(List<Directive> blocks) {
        this.blocks = blocks;
        this.otherwise = "";
    }

    /** The types that keep browsers from running files, which leaves a fallback page its own. */
    private FileTypes onlyRestrictions() {
        FileTypes restrictions = new FileTypes(blocks);
        ACTIVE_EXTENSIONS.stream()
                .filter(extension -> !typeOf(extension).matches(ACTIVE_TYPE))
                .forEach(extension -> restrictions.byExtension.put(extension, typeOf(extension)));
        return restrictions;
    }

    /** Whether all that an attempt serves under another name than the requested one is a page that may run. */
    private boolean runsPages(FileAttempt attempt) {
        return Stream.concat(
                        attempt.names().stream().map(NginxText::end),
                        attempt.suffixes().values().stream().flatMap(List::stream))
                .allMatch(name -> name.length() <= 1 || typeOf(name).matches(ACTIVE_TYPE));
    }

    static boolean isStandard(Directive types) {
        return types.file().path().endsWith("mime.types");
    }

    /** Splits a flow by the media type that its route must set, which is "" for none. */
    static Map<RequestFlow, String> split(FlowEnding end, Translation out) {
        RequestFlow flow = end.flow();
        for (FileAttempt attempt : flow.files) {
            FileTypes types = new FileTypes(attempt.scope());
            if (types.isRestricted()) {
                if (end.kind() == FlowEnding.Kind.FILES
                        && flow.files.size() == 1
                        && attempt.names().size() == 1
                        && !attempt.extendsNames()) {
                    return types.byName(flow, attempt, out);
                }
                if (end.kind() == FlowEnding.Kind.FILES
                        && types.typeOf("html").matches(ACTIVE_TYPE)
                        && flow.files.stream()
                                .allMatch(each -> new FileTypes(each.scope()).blocks.equals(types.blocks)
                                        && types.runsPages(each))) {
                    return types.onlyRestrictions().byName(flow, attempt, out);
                }
                types.refuse(out);
            }
        }
        NginxScope location = flow.scope;
        if (end.kind() != FlowEnding.Kind.FILES
                || flow.files.size() != 1
                || flow.files.get(0).names().size() != 1
                || flow.files.get(0).extendsNames()
                || location == flow.server.scope()
                || location.own("default_type").isEmpty()) {
            return new LinkedHashMap<>(Map.of(flow, ""));
        }
        // A location's own default type is meant for files without an extension.
        FileAttempt attempt = flow.files.get(0);
        Split split = TextTests.split(
                flow,
                attempt.names().get(0).constant() == null
                        ? attempt.path()
                        : attempt.names().get(0),
                List.of(NO_EXTENSION),
                List.of());
        Map<RequestFlow, String> types = new LinkedHashMap<>();
        split.yes().forEach(each -> types.put(each, location.value("default_type", "")));
        Stream.concat(split.no().stream(), split.unknown().stream()).forEach(each -> types.put(each, ""));
        return types;
    }

    /** For a location whose files the route of another one serves. */
    static void refuseIfRestricted(RouteDraft draft, NginxScope location) {
        FileTypes types = new FileTypes(location);
        if (types.isRestricted()) {
            types.refuse(draft.context().out());
        }
    }

    private static boolean includesStandardTypes(NginxScope scope) {
        return scope.own("include").stream().anyMatch(include -> include.arg(0).matches("(?:.*/)?mime\\.types"));
    }

    private boolean isRestricted() {
        return ACTIVE_EXTENSIONS.stream()
                .filter(extension -> byExtension.containsKey(extension) || extension.matches("html|svg|xml"))
                .map(this::typeOf)
                .anyMatch(type -> !type.isEmpty() && !type.matches(ACTIVE_TYPE));
    }

    private String typeOf(String name) {
        return byExtension.getOrDefault(
                name.substring(name.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT), otherwise);
    }

    private Map<RequestFlow, String> byName(RequestFlow flow, FileAttempt attempt, Translation out) {
        Map<String, List<String>> extensions = new LinkedHashMap<>();
        byExtension.forEach((extension, type) ->
                extensions.computeIfAbsent(type, key -> new ArrayList<>()).add(Pcre.quote(extension)));
        Map<String, String> byRegex = new LinkedHashMap<>();
        extensions.forEach((type, list) -> byRegex.put("\\.(" + String.join("|", list) + ")$", type));
        attempt.index().stream().limit(1).forEach(index -> byRegex.put("/$", typeOf(index)));
        byRegex.values().removeIf(otherwise::equals);

        boolean triesFile = attempt.directive().name().equals("try_files");
        NginxText name = triesFile && attempt.names().get(0).constant() != null
                ? attempt.names().get(0)
                : attempt.path();
        Map<RequestFlow, String> types = new LinkedHashMap<>();
        List<RequestFlow> rest = List.of(flow);
        for (Map.Entry<String, String> row : byRegex.entrySet()) {
            TextPattern pattern = TextPattern.regex(row.getKey(), true);
            Split split = new Split();
            if (pattern != null) {
                rest.forEach(each -> split.add(TextTests.split(each, name, List.of(pattern), List.of())));
            }
            if (pattern == null || !split.unknown().isEmpty()) {
                refuse(out);
            }
            split.yes().forEach(each -> types.put(each, row.getValue()));
            rest = split.no();
        }
        rest.forEach(each -> types.put(each, otherwise));
        return types;
    }

    private void refuse(Translation out) {
        out.refusedGuard(
                blocks.get(blocks.size() - 1),
                "the path alone does not decide the media type here, and a browser could run"
                        + " these files; set Content-Type in response-headers");
    }
}
