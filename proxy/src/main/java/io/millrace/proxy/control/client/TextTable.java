package io.millrace.proxy.control.client;

import io.millrace.proxy.control.report.Columns;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Rows in aligned columns below their titles, numbers to the right. */
public final class TextTable {

    private static final Pattern NUMBER = Pattern.compile("-|[0-9.]+( ?[%A-Za-z]{1,3})?");

    private final List<String> titles;
    private final List<Row> rows = new ArrayList<>();

    private record Row(Tone tone, List<String> cells) {}

    public TextTable(String... titles) {
        this.titles = List.of(titles);
    }

    /** Adds a row with a cell for each title; null or an empty text is a dash. */
    public void add(Tone tone, Object... cells) {
        List<String> texts = new ArrayList<>(cells.length);
        for (Object cell : cells) {
            String text = cell == null ? "" : cell.toString();
            texts.add(text.isEmpty() ? "-" : Harmless.line(text));
        }
        rows.add(new Row(tone, texts));
    }

    public TextTable worstFirst() {
        rows.sort(Comparator.comparing(Row::tone));
        return this;
    }

    public List<Line> lines() {
        List<Row> all = new ArrayList<>(rows);
        all.add(0, new Row(Tone.PLAIN, titles));
        List<Boolean> numeric =
                IntStream.range(0, titles.size()).mapToObj(this::isNumeric).toList();
        List<String> texts = Columns.align(all.stream().map(Row::cells).toList(), "", numeric::get);
        return IntStream.range(0, all.size())
                .mapToObj(i -> new Line(all.get(i).tone(), texts.get(i)))
                .toList();
    }

    private boolean isNumeric(int column) {
        return rows.stream().map(row -> row.cells().get(column)).distinct().allMatch(NUMBER.asMatchPredicate());
    }
}
