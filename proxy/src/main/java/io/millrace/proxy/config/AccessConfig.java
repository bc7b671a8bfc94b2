package io.millrace.proxy.config;

import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.ClientAddress;
import java.util.List;
import java.util.StringJoiner;

/**
 * Who may connect, by address: the smallest block that holds it decides.
 *
 * @param allow if there are any, everybody else is refused whom no block holds
 * @param deny no block that is in {@code allow} as well
 */
public record AccessConfig(List<Cidr> allow, List<Cidr> deny) {
    private static final int SHOWN_BLOCKS = 8;

    public AccessConfig {
        allow = List.copyOf(allow);
        deny = List.copyOf(deny);
    }

    /** One line for {@code check --explain}. */
    public String describe() {
        StringJoiner text = new StringJoiner("; ", "access: ", "");
        if (!allow.isEmpty()) {
            text.add("allow " + shown(allow));
        }
        if (!deny.isEmpty()) {
            text.add("deny " + shown(deny));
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
