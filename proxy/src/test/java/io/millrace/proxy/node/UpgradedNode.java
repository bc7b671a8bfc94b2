package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** One node through any number of upgrades in this JVM. Old processes drain until it is closed. */
public final class UpgradedNode implements AutoCloseable {

    private final Path file;
    private final List<Node> processes = new ArrayList<>();

    public UpgradedNode(Path directory, String text) throws Exception {
        file = Files.createDirectories(directory).resolve("lb.yaml");
        edit(text);
        processes.add(Node.start(read()));
    }

    private Config read() {
        ConfigReader.Result result = ConfigReader.readFile(file);
        if (result instanceof ConfigReader.Valid valid) {
            return valid.config();
        }
        throw new AssertionError(result);
    }

    /** Changes the file that the next successor reads. */
    public void edit(String text) throws IOException {
        Files.writeString(file, text);
    }

    /** The process that serves. */
    public Node node() {
        return processes.get(processes.size() - 1);
    }

    public <T extends FeaturePart> T part(Class<T> type) {
        return node().context().part(type);
    }

    /** Starts a successor, which waits for {@link #finish} or {@link InProcessUpgrade#fail}. */
    public InProcessUpgrade begin() throws Exception {
        return new InProcessUpgrade(node(), read());
    }

    public void finish(InProcessUpgrade upgrade) throws IOException {
        processes.add(upgrade.successor());
        try (upgrade) {
            upgrade.pause();
            upgrade.release();
        }
    }

    public void upgrade() throws Exception {
        finish(begin());
    }

    /** The body of the response to one request to the listener {@code web}. */
    public String get() {
        try (RawClient client = RawClient.connect(node().addresses("web").get(0))) {
            return client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        processes.forEach(process -> process.stop(Duration.ZERO));
    }
}
