package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.feature.forwarding.ForwardingConfig.Binding;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a process needs before it can change any rule. */
@NullMarked
final class HostRequirements {
    static final String NO_CAPABILITY =
            "kernel forwarding needs CAP_NET_ADMIN, as root or as an ambient capability; for the Debian service, run"
                    + " `sudo /usr/share/millrace/enable-forwarding` (below /usr/local with the tarball);"
                    + " for a container, use `--user 0 --cap-add NET_ADMIN`";

    private static final int CAP_NET_ADMIN = 12;

    private HostRequirements() {}

    /** Throws with the remedy if something is missing. */
    static void require(Netlink netlink) throws IOException {
        String missing = missing();
        if (missing != null) {
            throw new IOException(missing);
        }
        try {
            Firewall.dropPolicies(netlink);
        } catch (IOException e) {
            throw new IOException(
                    "kernel forwarding cannot use nftables: " + e.getMessage()
                            + "; load the module nf_tables, and allow AF_NETLINK sockets",
                    e);
        }
    }

    /** Throws if nft or the kernel refuses the rules of a listener. It changes nothing. */
    static void requireRules(Binding binding) throws IOException {
        try {
            Nft.check(new Ruleset(binding.service(), binding.policy(), 0).rules());
        } catch (IOException e) {
            throw new IOException("listener " + binding.listener().name() + ": " + e.getMessage(), e);
        }
    }

    /** Starts no program and loads no library. Returns null if nothing is missing. */
    static @Nullable String missing() throws IOException {
        return System.getProperty("os.name", "").equals("Linux")
                ? missing(
                        Nft.program().isPresent(),
                        Files.readAllLines(Path.of("/proc/self/status"), StandardCharsets.ISO_8859_1))
                : "kernel forwarding needs Linux; use forwarding: relay on this system";
    }

    /** Unless the user is root, nft inherits only ambient capabilities. */
    static @Nullable String missing(boolean hasNft, List<String> status) {
        if (!hasNft) {
            return "kernel forwarding needs the nft program; install the nftables package";
        }
        String field = status.stream().anyMatch(line -> line.matches("Uid:\t\\d+\t0\t.*")) ? "CapEff:\t" : "CapAmb:\t";
        return status.stream()
                        .anyMatch(line -> line.startsWith(field)
                                && new BigInteger(line.substring(field.length()), 16).testBit(CAP_NET_ADMIN))
                ? null
                : NO_CAPABILITY;
    }
}
