package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.LinkConfig;
import io.millrace.proxy.config.LinkConfig.Setting;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.socket.SocketBinding;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Tries each setting of a link on a socket, to find what this machine or process lacks before traffic does. */
@NullMarked
public final class LinkPreflight {

    private LinkPreflight() {}

    public static List<ConfigProblem> problems(List<LinkConfig> links) {
        List<ConfigProblem> problems = new ArrayList<>();
        for (LinkConfig link : links) {
            Setting<String> device = link.device();
            String deviceProblem = device == null ? null : deviceProblem(device.value());
            add(problems, link, device, deviceProblem);
            Setting<Integer> mark = link.mark();
            add(problems, link, mark, mark == null ? null : markProblem(mark.value()));
            // The addresses of a VRF can be bound only together with its device.
            String usableDevice = device == null || deviceProblem != null ? null : device.value();
            link.sources().forEach(source -> add(problems, link, source, sourceProblem(source.value(), usableDevice)));
        }
        return problems;
    }

    private static void add(
            List<ConfigProblem> problems, LinkConfig link, @Nullable Setting<?> setting, @Nullable String problem) {
        if (setting != null && problem != null) {
            problems.add(setting.origin().problem("link " + link.name() + ": " + problem));
        }
    }

    private static @Nullable String deviceProblem(String device) {
        IOException failure = tryBinding(new SocketBinding(null, device, 0));
        if (failure == null) {
            return null;
        }
        return switch (Errno.of(failure)) {
            case ENODEV -> "this machine has no interface " + device + " (expected: one that `ip link` lists)";
            case EPERM -> SocketBinding.missingCapability("binding to an interface", "CAP_NET_RAW");
            default -> "cannot bind to interface " + device + ": " + failure.getMessage();
        };
    }

    private static @Nullable String markProblem(int mark) {
        IOException failure = tryBinding(new SocketBinding(null, null, mark));
        if (failure == null) {
            return null;
        }
        return Errno.of(failure) == Errno.EPERM
                ? SocketBinding.missingCapability("a firewall mark", "CAP_NET_ADMIN")
                : "cannot set a firewall mark: " + failure.getMessage();
    }

    private static @Nullable String sourceProblem(InetAddress source, @Nullable String device) {
        IOException failure = tryBinding(new SocketBinding(source, device, 0));
        if (failure == null) {
            return null;
        }
        return Errno.of(failure) == Errno.EADDRNOTAVAIL
                ? "this machine has no address " + IpLiteral.text(source) + " (expected: one that `ip address` lists)"
                : "cannot use source address " + IpLiteral.text(source) + ": " + failure.getMessage();
    }

    private static @Nullable IOException tryBinding(SocketBinding binding) {
        try {
            binding.verify();
            return null;
        } catch (IOException e) {
            return e;
        }
    }
}
