package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** The nodes and upgrades of one test, which end with it. */
final class UpgradedNodes implements AfterEachCallback {

    private final List<Node> nodes = new ArrayList<>();
    private final List<InProcessUpgrade> upgrades = new ArrayList<>();

    Node start(Config config) throws NodeStartException {
        Node node = Node.start(config);
        nodes.add(node);
        return node;
    }

    InProcessUpgrade begin(Node old, Config next) throws IOException, NodeStartException {
        InProcessUpgrade upgrade = new InProcessUpgrade(old, next);
        upgrades.add(upgrade);
        nodes.add(upgrade.successor());
        return upgrade;
    }

    /** Runs a whole upgrade, stops the old node and returns the successor. */
    Node upgrade(Node old, Config next) throws IOException, NodeStartException {
        try (InProcessUpgrade upgrade = begin(old, next)) {
            upgrade.pause();
            upgrade.release();
            old.stop(Duration.ZERO);
            return upgrade.successor();
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        upgrades.forEach(InProcessUpgrade::close);
        nodes.forEach(node -> node.stop(Duration.ZERO));
    }
}
