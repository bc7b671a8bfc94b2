package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.TableConfig;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.KeyOn;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * By what the clients of a pool are recognised, and who sees that of them.
 *
 * @param by as a user says it
 * @param seenBy listeners of these protocols
 */
record Recognition(String by, Set<Protocol> seenBy) {
    static final Recognition BY_COOKIE = new Recognition("cookie", Set.of(Protocol.HTTP, Protocol.HTTPS));

    static Recognition of(KeyOn<TableConfig.On> on) {
        return new Recognition(
                on.written(),
                switch (on.on()) {
                    case SOURCE -> Set.of(Protocol.values());
                    case HEADER, COOKIE, QUERY -> BY_COOKIE.seenBy;
                    case FLOW -> Set.of(Protocol.UDP);
                    case TLS_SESSION -> Set.of(Protocol.TLS_PASSTHROUGH);
                });
    }

    Refused refusal() {
        List<Protocol> protocols = seenBy.stream().sorted().toList();
        String listeners = protocols.stream().map(Protocol::word).collect(Collectors.joining(" and "));
        return new Refused(
                "affinity by " + by + ", which only " + listeners + " listeners see, in pool",
                "one without affinity, or with a table on source");
    }
}
