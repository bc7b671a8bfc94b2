package io.millrace.proxy.config;

import io.millrace.proxy.config.value.AccessFile;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.ClientAddress;
import java.util.List;
import java.util.StringJoiner;

/**
 * Who may connect, by address: the smallest block that holds it decides.
 *
 * @param allow if there are any, everybody else is refused whom no block holds
 * @param deny no block that is in {@code allow} as well
 * @param allowFile adds to {@code allow}; null for none
 * @param denyFile adds to {@code deny}; null for none
 */
public record AccessConfig(List<Cidr> allow, List<Cidr> deny, AccessFile allowFile, AccessFile denyFile) {
    private static final int SHOWN_BLOCKS = 8;

    public AccessConfig {
        allow = List.copyOf(allow);
        deny = List.copyOf(deny);
    }

    /** Lists without files. */
    public AccessConfig(List<Cidr> allow, List<Cidr> deny) {
        this(allow, deny, null, null);
    }

    /** Whether a client that no block holds is refused. */
    public boolean hasAllow() {
        return !allow.isEmpty() || allowFile != null;
    }

    public boolean hasDeny() {
        return !deny.isEmpty() || denyFile != null;
    }

    /** One line for {@code check --explain}. */
    public String describe() {
        StringJoiner text = new StringJoiner("; ", "access: ", "");
        if (!allow.isEmpty()) {
            text.add("allow " + shown(allow));
        }
        if (allowFile != null) {
            text.add("allow-file " + allowFile);
        }
        if (!deny.isEmpty()) {
            text.add("deny " + shown(deny));
        }
        if (denyFile != null) {
            text.add("deny-file " + denyFile);
        }
        return text.toString();
    }

    private static String shown(List<Cidr> blocks) {
        StringJoiner text = new StringJoiner(", ");
        blocks.stream()
                .limit(SHOWN_BLOCKS)
                .forEach(block -> text.add(ClientAddress.text(block.network()) + "/" + block.prefixBits()));
        return text + (blocks.size() > SHOWN_BLOCKS ? " and " + (blocks.size() - SHOWN_BLOCKS) + " more" : "");
    }
}
