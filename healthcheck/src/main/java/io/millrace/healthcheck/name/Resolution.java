package io.millrace.healthcheck.name;

import io.millrace.healthcheck.name.NamePolicy.Families;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Resolves one host name once: walks its {@link SearchList} and looks up the address families that are needed.
 *
 * <p>The preferred family is looked up first, and the other only if its addresses would be used. A name server that drops AAAA
 * queries therefore does not delay a name with IPv4 addresses. {@link FallbackLookups} asks for the other afterwards.
 *
 * <p>Threading: the event loop of the resolver.
 */
@NullMarked
final class Resolution {
    /** Stands for the family that was not looked up. */
    static final Answer NOT_NEEDED = Answer.none("");

    /** The answers for the full name at which the search ended. */
    record Result(String fullName, Answer ipv4, Answer ipv6) {
        boolean usable() {
            return hasUsableAddress(ipv4) || hasUsableAddress(ipv6);
        }
    }

    private final ServerCursor servers;
    private final SearchList candidates;
    private final Families families;
    private final Consumer<Result> whenDone;
    private int index;
    private boolean ipv6Fails;

    Resolution(ServerCursor servers, SearchList candidates, Families families, Consumer<Result> whenDone) {
        this.servers = servers;
        this.candidates = candidates;
        this.families = families;
        this.whenDone = whenDone;
    }

    /** Begins with the current candidate. {@code whenDone} is called once, possibly before this returns. */
    void start() {
        if (families == Families.IPV6_FIRST) {
            lookUp(DnsRecordType.AAAA, this::afterPreferredIpv6);
        } else {
            lookUp(DnsRecordType.A, this::afterIpv4);
        }
    }

    private void afterPreferredIpv6(Answer ipv6) {
        if (hasUsableAddress(ipv6)) {
            onAnswers(NOT_NEEDED, ipv6);
        } else {
            lookUp(DnsRecordType.A, ipv4 -> onAnswers(ipv4, ipv6));
        }
    }

    private void afterIpv4(Answer ipv4) {
        if (families == Families.IPV4_FIRST && hasUsableAddress(ipv4)) {
            onAnswers(ipv4, NOT_NEEDED);
        } else if (ipv4.equals(Answer.NXDOMAIN)) {
            confirmNxdomain();
        } else {
            lookUp(DnsRecordType.AAAA, ipv6 -> onAnswers(ipv4, ipv6));
        }
    }

    /** Some servers return NXDOMAIN for a name that only lacks the requested type. That is worth one query, but no retry. */
    private void confirmNxdomain() {
        if (ipv6Fails) {
            onAnswers(Answer.NXDOMAIN, Answer.NXDOMAIN);
            return;
        }
        Consumer<Answer> then = ipv6 -> {
            ipv6Fails = ipv6.kind() == Answer.Kind.FAILED;
            onAnswers(Answer.NXDOMAIN, ipv6.kind() == Answer.Kind.ADDRESSES ? ipv6 : Answer.NXDOMAIN);
        };
        new Lookup(servers.copy(), 1, candidate(), DnsRecordType.AAAA, then).start();
    }

    private void onAnswers(Answer ipv4, Answer ipv6) {
        int last = candidates.names().size() - 1;
        boolean exists = ipv4.kind() == Answer.Kind.ADDRESSES || ipv6.kind() == Answer.Kind.ADDRESSES;
        boolean failed = ipv4.kind() == Answer.Kind.FAILED;
        // After a failure the candidate may well exist, so no later one may take its place, except the one already in
        // use.
        if (exists || index == last || (failed && !candidates.lastHasResolved())) {
            whenDone.accept(new Result(candidate(), ipv4, ipv6));
        } else {
            index = failed ? last : index + 1;
            start();
        }
    }

    private void lookUp(DnsRecordType type, Consumer<Answer> then) {
        servers.rewind();
        new Lookup(servers, servers.cycleLength(), candidate(), type, then).start();
    }

    private String candidate() {
        return candidates.names().get(index);
    }

    private static boolean hasUsableAddress(Answer answer) {
        return answer.addresses().stream().anyMatch(NameMemory::ofOneMachine);
    }
}
