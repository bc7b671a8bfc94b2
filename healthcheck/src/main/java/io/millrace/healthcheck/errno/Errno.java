package io.millrace.healthcheck.errno;

import io.netty.channel.ChannelException;
import io.netty.channel.unix.Errors;
import java.io.FileNotFoundException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.PortUnreachableException;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The Linux error numbers that Millrace tells apart, and how to get one from an exception in any locale.
 *
 * <p>Netty's native transports print the number. The JDK keeps only {@code strerror(errno)}, in the language of the process, so
 * this class asks the same C library for its messages and maps them back. Without Netty's native library, only the type of the
 * exception is left.
 *
 * <p>Threading: any thread. Initialization loads a library, so use this class once before file descriptors can run out.
 */
@NullMarked
public enum Errno {
    EPERM(1),
    EAGAIN(11),
    ENOMEM(12),
    EACCES(13),
    ENODEV(19),
    ENFILE(23),
    EMFILE(24),
    ENOSPC(28),
    EPIPE(32),
    ENONET(64),
    EPROTO(71),
    ENOPROTOOPT(92),
    EOPNOTSUPP(95),
    EAFNOSUPPORT(97),
    EADDRINUSE(98),
    EADDRNOTAVAIL(99),
    ENETDOWN(100),
    ENETUNREACH(101),
    ECONNABORTED(103),
    ECONNRESET(104),
    ENOBUFS(105),
    ETIMEDOUT(110),
    ECONNREFUSED(111),
    EHOSTDOWN(112),
    EHOSTUNREACH(113),
    ENOENT(2),
    EPROTOTYPE(91),
    /** Another number, or an exception that has none. */
    OTHER(0);

    private static final Pattern NETTY_NUMBER = Pattern.compile(" failed with error\\(-?(\\d{1,4})\\): ");
    private static final int MAX_CAUSES = 8;
    private static final List<Errno> ALL = List.of(values());

    /** Longest first, because one message can contain another. */
    private static final List<Map.Entry<String, Errno>> LOCAL_MESSAGES = localMessages();

    private final int number;

    Errno(int number) {
        this.number = number;
    }

    /** The error number of {@code failure} or of the first of its causes that has one. */
    public static Errno of(Throwable failure) {
        Errno byType = OTHER;
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
            String message = String.valueOf(cause.getMessage());
            Matcher printed = NETTY_NUMBER.matcher(message);
            if (printed.find()) {
                return ofNumber(Integer.parseInt(printed.group(1)));
            }
            for (Map.Entry<String, Errno> local : LOCAL_MESSAGES) {
                if (message.contains(local.getKey())) {
                    return local.getValue();
                }
            }
            byType = byType == OTHER ? ofType(cause) : byType;
            cause = cause.getCause();
        }
        return byType;
    }

    /**
     * Whether {@code failure} means that this process or machine ran out of file descriptors, UDP ports or kernel memory,
     * whoever the peer is. A socket that cannot be opened for an unknown reason counts too.
     */
    public static boolean isShortage(Throwable failure) {
        return switch (of(failure)) {
            case EMFILE, ENFILE, ENOBUFS, ENOMEM, ENOSPC, EAGAIN -> true;
            case OTHER -> failure instanceof ChannelException;
            default -> false;
        };
    }

    private static Errno ofNumber(int number) {
        for (Errno errno : ALL) {
            if (errno.number == number) {
                return errno;
            }
        }
        return OTHER;
    }

    /** The usual number behind each type when a connect fails. */
    private static Errno ofType(Throwable cause) {
        if (cause instanceof ConnectException || cause instanceof PortUnreachableException) {
            return ECONNREFUSED;
        }
        if (cause instanceof NoRouteToHostException) {
            return EHOSTUNREACH;
        }
        if (cause instanceof FileNotFoundException) {
            return ENOENT;
        }
        if (cause instanceof BindException) {
            return EADDRNOTAVAIL;
        }
        return cause instanceof UnsupportedAddressTypeException ? EAFNOSUPPORT : OTHER;
    }

    private static List<Map.Entry<String, Errno>> localMessages() {
        if (!nativeLibraryLoads()) {
            return List.of();
        }
        return Arrays.stream(values())
                .filter(errno -> errno != OTHER)
                .map(errno -> Map.entry(strerror(errno.number), errno))
                .sorted(Comparator.comparingInt(entry -> -entry.getKey().length()))
                .toList();
    }

    private static String strerror(int number) {
        String message = String.valueOf(Errors.newIOException("", -number).getMessage());
        return NETTY_NUMBER.split(message, 2)[1];
    }

    /** The library is optional. Touching {@link Errors} without it would break that class for the whole process. */
    private static boolean nativeLibraryLoads() {
        try {
            Class<?> epoll = Class.forName("io.netty.channel.epoll.Epoll");
            return (Boolean) epoll.getMethod("isAvailable").invoke(null);
        } catch (ReflectiveOperationException absent) {
            return false;
        }
    }
}
