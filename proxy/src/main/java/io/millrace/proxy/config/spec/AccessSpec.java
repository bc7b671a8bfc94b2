package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.AccessFile;
import io.millrace.proxy.config.value.AccessFiles;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.NetworkList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The keys of {@code access} of a listener or route. */
public final class AccessSpec {
    private static final int MAX_BLOCKS = 20_000;

    private static final Key<List<Located<Cidr>>> ALLOW = Key.optional(
            "allow",
            NetworkList.ofBlocks(1, MAX_BLOCKS),
            "all clients",
            "Client addresses or CIDR blocks that may connect. If set, all others are denied");
    private static final Key<List<Located<Cidr>>> DENY = Key.optional(
            "deny",
            NetworkList.ofBlocks(0, MAX_BLOCKS),
            "none",
            "Client addresses or CIDR blocks that may not connect. The longest matching prefix of allow and deny"
                    + " wins");
    private static final Key<AccessFile> ALLOW_FILE = Key.optional(
            "allow-file",
            AccessFiles.TYPE,
            "none",
            "File that adds to allow: one address or block on each line, with # comments. A reload rereads it");
    private static final Key<AccessFile> DENY_FILE =
            Key.optional("deny-file", AccessFiles.TYPE, "none", "File that adds to deny, in the format of allow-file");
    private static final List<Key<?>> KEYS = List.of(ALLOW, DENY, ALLOW_FILE, DENY_FILE);

    public static final Section SECTION = new Section(KEYS, Map.of("minProperties", 1));

    private AccessSpec() {}

    /** Null where everybody may connect. */
    public static AccessConfig buildOrNull(Values access) {
        return access == null
                ? null
                : new AccessConfig(
                        blocks(access, ALLOW), blocks(access, DENY), access.of(ALLOW_FILE), access.of(DENY_FILE));
    }

    private static List<Cidr> blocks(Values access, Key<List<Located<Cidr>>> key) {
        return access.items(key).stream().map(Located::value).toList();
    }

    /** What is said means something, and no block is named twice. */
    public static void check(Located<Values> access, Reading reading) {
        if (KEYS.stream().noneMatch(access.value()::says)) {
            reading.refuse(access.spot(), "empty access (expected: allow, deny, allow-file or deny-file)");
        }
        AccessFile allowed = access.value().of(ALLOW_FILE);
        if (allowed != null && allowed.size() == 0 && !access.value().says(ALLOW)) {
            // More likely a failed download than a wish to deny everybody.
            reading.refuse(
                    access.value().located(ALLOW_FILE).spot(),
                    Refused.printable(allowed.path().toString())
                            + ": no address, so every client would be denied (expected: at least one, or an allow list"
                            + " beside it)");
        }
        AccessFile denied = access.value().of(DENY_FILE);
        if (denied != null && denied.bytes().length == 0) {
            reading.refuse(
                    access.value().located(DENY_FILE).spot(),
                    Refused.printable(denied.path().toString())
                            + ": empty, as after a failed download, so it would deny nobody (expected: addresses, or"
                            + " a comment such as # none)");
        }
        List<Located<Cidr>> blocks =
                new ArrayList<>(CrossChecks.present(access.value().items(ALLOW)));
        blocks.addAll(CrossChecks.present(access.value().items(DENY)));
        CrossChecks.refuseRepeated("block", blocks, Cidr::toString, reading);
    }
}
