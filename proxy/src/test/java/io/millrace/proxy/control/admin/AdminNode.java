package io.millrace.proxy.control.admin;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.admin.Admin;
import io.millrace.proxy.node.reload.Reloads;
import io.millrace.proxy.node.reload.RollbackUpgrade;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A node with its admin listener, as the command line runs them, from a file. */
public final class AdminNode implements AutoCloseable {

    private static final ObjectMapper MAPPER = new ObjectMapper();

    private final Path file;
    private final Node node;
    private final Admin admin;
    private final Reloads reloads;

    private AdminNode(Path file, ConfigReader.Valid read) throws Exception {
        this.file = file;
        this.admin = Admin.open(read.config(), Inheritance.none());
        this.node = Node.start(read.config());
        this.reloads = admin.begin(node, file, read);
    }

    private AdminNode(AdminNode old) throws Exception {
        file = old.file;
        ConfigReader.Valid read = (ConfigReader.Valid) ConfigReader.readFile(file);
        List<TransferMessage> offered = new ArrayList<>();
        RollbackUpgrade.offer(old.reloads, offered::add);
        Inheritance inheritance = Inheritance.of(offered);
        admin = Admin.open(read.config(), inheritance);
        try (InProcessUpgrade upgrade = new InProcessUpgrade(old.node, read.config())) {
            node = upgrade.successor();
            reloads = admin.begin(node, file, read);
            upgrade.pause();
            upgrade.release();
        }
        inheritance.serve();
        old.close();
    }

    /** Hands over to a successor that runs the file, and stops. The admin listener gets a new port. */
    public AdminNode upgrade() throws Exception {
        return new AdminNode(this);
    }

    /** @param text with an admin section, and a node section only as its first line */
    public static AdminNode start(Path folder, String text) throws Exception {
        Path file = folder.resolve("lb.yaml");
        write(file, text);
        ConfigReader.Result result = ConfigReader.readFile(file);
        if (result instanceof ConfigReader.Valid valid) {
            return new AdminNode(file, valid);
        }
        throw new AssertionError(result);
    }

    private static void write(Path file, String text) throws IOException {
        String node = "node: { name: test, workers: 1, transport: " + TestTransport.name() + " }\n";
        Files.writeString(file, text.startsWith("node:") ? text : node + text);
    }

    public Node node() {
        return node;
    }

    public Admin admin() {
        return admin;
    }

    /** What the file says from now on; nobody is told. */
    public void edit(String text) throws IOException {
        write(file, text);
    }

    Reloads reloads() {
        return reloads;
    }

    RawClient connect() throws IOException {
        return RawClient.connect(admin.address());
    }

    public WireResponse exchange(String request) throws IOException {
        try (RawClient client = connect()) {
            return client.exchange(request);
        }
    }

    /** What is answered at a path, as the API's document says. */
    public WireResponse get(String path) throws IOException {
        WireResponse response = exchange("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
        ServedSchema.require("get", path, response);
        return response;
    }

    /** What is answered to an order, as the API's document says. */
    public WireResponse post(String path, String json) throws IOException {
        WireResponse response = exchange(postOf(path, json));
        ServedSchema.require("post", path, response);
        return response;
    }

    static String postOf(String path, String json) {
        return "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: "
                + json.length() + "\r\n\r\n" + json;
    }

    /** What stands at a path, which must be there. */
    public JsonNode json(String path) throws IOException {
        return done(path, get(path));
    }

    /** What a change gives, which must be done. */
    public JsonNode change(String path, String json) throws IOException {
        return done(path, post(path, json));
    }

    private static JsonNode done(String path, WireResponse response) throws IOException {
        if (response.status() != 200) {
            throw new AssertionError(path + ": " + response.status() + " " + response.text());
        }
        return json(response);
    }

    static JsonNode json(WireResponse response) throws IOException {
        return MAPPER.readTree(response.body());
    }

    @Override
    public void close() {
        node.stop(Duration.ZERO);
        admin.close();
    }
}
