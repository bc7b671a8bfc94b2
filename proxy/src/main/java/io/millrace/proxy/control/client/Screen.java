package io.millrace.proxy.control.client;

import java.io.PrintWriter;
import java.util.List;

/** Where a command prints lines: in colour where {@code bin/millrace} found a terminal, plain for a file or a program. */
public final class Screen {

    private Screen() {}

    public static boolean isTerminal() {
        return Boolean.getBoolean("millrace.terminal");
    }

    public static boolean isColoured() {
        return isTerminal() && System.getenv("NO_COLOR") == null;
    }

    public static void print(List<Line> lines, PrintWriter out) {
        boolean coloured = isColoured();
        // Not println, which flushes each line.
        lines.forEach(
                line -> out.append(line.shown(Integer.MAX_VALUE, coloured)).append(System.lineSeparator()));
        out.flush();
    }
}
