package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Screen;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * The terminal as one picture after the other, without what was typed; as it was before once closed, or when the process ends.
 *
 * <p>Threading: one draws; another one reads keys; a signal closes.
 */
final class Terminal implements AutoCloseable {

    private static final File DEVICE = new File("/dev/tty");
    private static final String OTHER_SCREEN = "\u001b[?1049h\u001b[?25l";
    private static final String OWN_SCREEN = "\u001b[?25h\u001b[?1049l";

    private final PrintWriter out;
    private final String settings;
    private final CountDownLatch quit;
    private boolean closed;

    /** Lines and columns. */
    record Size(int height, int width) {}

    /** @param quit is counted down when somebody types q */
    Terminal(PrintWriter out, CountDownLatch quit) throws IOException {
        this.out = out;
        this.quit = quit;
        this.settings = stty("-g");
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "terminal"));
        stty("-icanon", "-echo");
        Thread keys = new Thread(this::readKeys, "keys");
        keys.setDaemon(true);
        keys.start();
        out.print(OTHER_SCREEN);
    }

    private void readKeys() {
        try (InputStream typed = new FileInputStream(DEVICE)) {
            for (int key = typed.read(); key >= 0 && key != 'q'; key = typed.read()) {
                // Only q means anything.
            }
        } catch (IOException ignored) {
            // Nobody can type any more, so nobody watches.
        }
        quit.countDown();
    }

    Size size() throws IOException {
        String[] size = stty("size").split(" ");
        int height = Integer.parseInt(size[0]);
        int width = Integer.parseInt(size[1]);
        return new Size(height > 0 ? height : 24, width > 0 ? width : 80);
    }

    synchronized void draw(List<Line> lines, int width) {
        if (closed) {
            return;
        }
        List<String> shown = new ArrayList<>();
        lines.forEach(line -> shown.add(line.shown(width, Screen.isColoured()) + "\u001b[K"));
        out.print("\u001b[H" + String.join("\n", shown) + "\u001b[J");
        out.flush();
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        out.print(OWN_SCREEN);
        out.flush();
        try {
            stty(settings);
        } catch (IOException ignored) {
            // The terminal is gone, and its settings with it.
        }
    }

    private static String stty(String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of("stty"));
        command.addAll(List.of(words));
        Process process = new ProcessBuilder(command).redirectInput(DEVICE).start();
        try (InputStream said = process.getInputStream()) {
            return new String(said.readAllBytes(), StandardCharsets.US_ASCII).strip();
        }
    }
}
