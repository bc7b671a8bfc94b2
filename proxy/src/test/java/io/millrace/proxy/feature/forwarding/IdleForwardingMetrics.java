package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.control.Registration;
import io.millrace.proxy.node.Node;

/** The metrics of kernel forwarding, for a test that may not change the kernel's rules. */
public final class IdleForwardingMetrics {
    private IdleForwardingMetrics() {}

    /** Registers them for each mode. */
    public static void addTo(Node node) {
        ForwardingPart idle = new ForwardingPart(node.context());
        for (Service service : ForwardingLab.TCP) {
            new ForwardingMetrics(idle, service, "forwarded").accept(new Registration(node.meters()));
        }
    }
}
