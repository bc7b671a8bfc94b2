package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.ListenerSpec;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The {@code forwarding} key of a listener. */
@NullMarked
final class ForwardingSpec {
    static final Key<Mode> KEY = Key.withDefault(
            "forwarding",
            Scalars.oneOf(Mode.class),
            "relay",
            "For tcp and udp: pass traffic through sockets (relay), or in the kernel with address translation (nat) or direct server return (direct)");

    private ForwardingSpec() {}

    static boolean forwards(Values listener) {
        return listener.of(KEY) != null && listener.of(KEY) != Mode.RELAY;
    }

    static @Nullable ForwardingConfig build(Values root) {
        Map<Service, String> listeners = new LinkedHashMap<>();
        for (Located<Values> item : root.items(ConfigSpec.LISTENERS)) {
            Values listener = item.value();
            if (forwards(listener)) {
                boolean tcp = listener.of(ListenerSpec.PROTOCOL) == Protocol.TCP;
                listener.items(ListenerSpec.BIND)
                        .forEach(bind -> listeners.put(
                                new Service(listener.of(KEY), tcp, bind.value()), listener.of(ListenerSpec.NAME)));
            }
        }
        return listeners.isEmpty() ? null : new ForwardingConfig(listeners);
    }
}
