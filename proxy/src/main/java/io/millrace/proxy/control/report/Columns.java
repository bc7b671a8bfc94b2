package io.millrace.proxy.control.report;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;

/** Aligns the cells of a text table. */
@NullMarked
public final class Columns {

    private Columns() {}

    /** One line for each row. A row may have fewer cells than the first one. */
    public static List<String> align(List<List<String>> rows, String indent, IntPredicate alignRight) {
        int[] widths = new int[rows.get(0).size()];
        for (List<String> row : rows) {
            for (int column = 0; column < row.size(); column++) {
                widths[column] = Math.max(widths[column], row.get(column).length());
            }
        }
        List<String> lines = new ArrayList<>();
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder(indent);
            for (int column = 0; column < row.size(); column++) {
                String cell = row.get(column);
                String padding = " ".repeat(widths[column] - cell.length());
                line.append(alignRight.test(column) ? padding + cell : cell + padding)
                        .append("  ");
            }
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }
}
