package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.NginxParser;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Looks a flow up in a {@code map} or {@code geo} block, which splits it into one flow for each value. */
@NullMarked
final class VariableTables {

    private static final int MAX_LISTED = 1000;

    /** {@code pattern} is null for an expression that RE2 lacks. */
    private record Row(@Nullable TextPattern pattern, String value) {}

    private VariableTables() {}

    static List<Valued> lookUp(Directive table, RequestFlow flow, NginxVariables variables) {
        if (table.name().equals("geo")) {
            return geo(table, flow);
        }
        List<Valued> values = new ArrayList<>();
        for (Valued source : variables.resolve(flow, table.arg(0))) {
            NginxText subject = TextTests.subject(source.flow(), source.text(), table);
            NginxConditions.noteInexactTest(source.flow(), subject, table);
            List<RequestFlow> rest = List.of(source.flow());
            for (Row row : rows(table)) {
                Split split = new Split();
                TextPattern pattern = row.pattern();

                for (RequestFlow each : rest) {
                    if (pattern == null) {
                        split.unknown().add(each);
                    } else {
                        split.add(TextTests.split(each, subject, pattern, table));
                    }
                }
                for (RequestFlow each : split.yes()) {
                    TextTests.capture(each, subject, Objects.requireNonNull(pattern));
                    values.addAll(variables.resolve(each, row.value()));
                }
                split.unknown().forEach(each -> values.add(new Valued(each, NginxText.UNKNOWN)));
                rest = split.no();
            }
            rest.forEach(each -> values.addAll(variables.resolve(each, defaultValue(table))));
        }
        return values;
    }

    static String defaultValue(Directive table) {
        return table.children(NginxParser.ENTRY).stream()
                .filter(entry -> entry.arg(0).equals("default"))
                .map(entry -> entry.arg(1))
                .findFirst()
                .orElse("");
    }

    /** The entries of a map with a key and a value, without the default. */
    static List<Directive> entries(Directive table) {
        return table.children(NginxParser.ENTRY).stream()
                .filter(entry -> entry.args().size() == 2 && !entry.arg(0).equals("default"))
                .toList();
    }

    static boolean hasHostNames(Directive map) {
        return map.children().stream().anyMatch(entry -> entry.args().equals(List.of("hostnames")));
    }

    /** In nginx's order: strings, the longest wildcard, then expressions. */
    private static List<Row> rows(Directive map) {
        Map<String, List<String>> keysByValue = new LinkedHashMap<>();
        List<Row> wildcards = new ArrayList<>();
        List<Row> expressions = new ArrayList<>();
        boolean hostNames = hasHostNames(map);
        for (Directive entry : entries(map)) {
            String key = entry.arg(0);
            if (key.startsWith("~")) {
                expressions.add(new Row(
                        TextPattern.withLookahead(key.replaceFirst("~\\*?", ""), key.startsWith("~*")), entry.arg(1)));
            } else if (hostNames && key.endsWith(".*")) {
                expressions.add(
                        0, new Row(TextPattern.regex("^" + Pcre.quote(key.replace("*", "")), true), entry.arg(1)));
            } else {
                for (String name : hostNames ? ServerNameOrder.expand(key) : List.of(key.replaceFirst("^\\\\", ""))) {
                    if (hostNames && name.startsWith("*.")) {
                        wildcards.add(new Row(TextPattern.names(List.of(name)), entry.arg(1)));
                    } else {
                        keysByValue
                                .computeIfAbsent(entry.arg(1), value -> new ArrayList<>())
                                .add(name);
                    }
                }
            }
        }
        List<Row> rows = new ArrayList<>();
        keysByValue.forEach((value, keys) -> {
            if (keys.remove("")) {
                rows.add(0, new Row(TextPattern.equalTo(""), value));
            }
            for (int from = 0; from < keys.size(); from += MAX_LISTED) {
                rows.add(new Row(
                        TextPattern.oneOf(keys.subList(from, Math.min(keys.size(), from + MAX_LISTED)), true), value));
            }
        });
        wildcards.sort(Comparator.comparingInt(
                row -> -Objects.requireNonNull(row.pattern()).value().length()));
        rows.addAll(wildcards);
        rows.addAll(expressions);
        return rows;
    }

    private static List<Valued> geo(Directive geo, RequestFlow flow) {
        List<Map.Entry<Cidr, String>> entries = new ArrayList<>();
        for (Directive entry : geo.children(NginxParser.ENTRY)) {
            Cidr block = AddressRules.block(entry.arg(0));
            if (block != null) {
                entries.add(Map.entry(block, entry.arg(1)));
            } else if (!entry.arg(0).equals("default")) {
                return List.of(new Valued(flow, NginxText.UNKNOWN));
            }
        }
        if (geo.args().size() > 1 && !geo.arg(0).equals("$remote_addr")) {
            return List.of(new Valued(flow, NginxText.UNKNOWN));
        }
        // The last entry for a block replaces the earlier ones.
        Collections.reverse(entries);
        entries.sort(Comparator.comparingInt(entry -> -entry.getKey().prefixBits()));
        // No address reaches the default if both families have an entry for all of theirs.
        boolean coversAll = entries.stream()
                        .map(Map.Entry::getKey)
                        .filter(block -> block.prefixBits() == 0)
                        .distinct()
                        .count()
                == 2;
        String otherwise = coversAll ? entries.get(entries.size() - 1).getValue() : defaultValue(geo);
        List<Valued> values = new ArrayList<>();
        AddressRules.split(
                flow, entries, otherwise, (each, value) -> values.add(new Valued(each, NginxText.of(value))));
        return List.copyOf(values);
    }
}
