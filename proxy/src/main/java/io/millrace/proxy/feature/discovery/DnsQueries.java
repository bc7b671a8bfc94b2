package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.backend.name.DnsExchange;
import io.millrace.proxy.config.value.IpLiteral;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.ResolverConfig;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Blocking queries to a list of name servers. Threading: one thread. */
@NullMarked
final class DnsQueries {

    /** A server cuts a TCP response at 64 KiB, and Consul does so without a flag. */
    private static final int MAYBE_CUT_BYTES = 48 * 1024;

    /** Every server can send this much over UDP (RFC 1035, section 4.2.1). */
    private static final int PLAIN_UDP_BYTES = 512;

    /** Whether a response has all SRV records. */
    enum Extent {
        COMPLETE,
        /** Nothing shows whether the server has cut this UDP response. */
        UNKNOWN,
        /** It is flagged as cut, or close to the limit of TCP. */
        CUT
    }

    record DnsResponse(Message message, Extent extent) {}

    /** The most that a server has put into one UDP response with SRV records. */
    private record UdpPeak(InetSocketAddress server, int answers, int bytes) {}

    private final List<InetSocketAddress> configured;
    private final Duration timeout;

    /** The server that answered last is asked first. */
    private int preferred;

    private @Nullable UdpPeak peak;

    /** @param servers empty for those of the system */
    DnsQueries(List<InetSocketAddress> servers, Duration timeout) {
        this.configured = servers;
        this.timeout = timeout;
    }

    /** Asks for SRV records over TCP first, because servers cut UDP responses without setting the flag. */
    DnsResponse ask(Name name, int type) throws IOException {
        Message query = Message.newQuery(Record.newRecord(name, type, DClass.IN));
        List<InetSocketAddress> servers = configured.isEmpty() ? systemServers() : configured;
        String problem = "no name server is known";
        for (boolean tcp : type == Type.SRV ? List.of(true, false) : List.of(false, true)) {
            for (int attempt = 0; attempt < servers.size(); attempt++) {
                int index = (preferred + attempt) % servers.size();
                String server = "name server " + IpLiteral.textWithPort(servers.get(index));
                try {
                    Message response = tcp
                            ? DnsExchange.overTcp(query, servers.get(index), timeout)
                            : sendOverUdp(query, servers.get(index));
                    if (isAnswer(response)) {
                        preferred = index;
                        return new DnsResponse(
                                response,
                                type == Type.SRV ? extentOf(response, tcp, servers.get(index)) : Extent.COMPLETE);
                    }
                    problem = server
                            + (response.getRcode() == Rcode.NOERROR
                                    ? " does not serve " + name
                                    : " answers " + Rcode.string(response.getRcode()));
                } catch (IOException e) {
                    problem = server + " does not answer";
                }
            }
        }
        throw new IOException(problem);
    }

    /** Servers cut UDP responses at a number of records or bytes. One that stays below both was not cut. */
    private Extent extentOf(Message response, boolean tcp, InetSocketAddress server) {
        int bytes = response.numBytes();
        if (response.getHeader().getFlag(Flags.TC) || bytes >= MAYBE_CUT_BYTES) {
            return Extent.CUT;
        }
        int answers = response.getSection(Section.ANSWER).size();
        if (tcp || answers == 0) {
            return Extent.COMPLETE;
        }
        UdpPeak before = peak != null && peak.server().equals(server) ? peak : new UdpPeak(server, 0, PLAIN_UDP_BYTES);
        peak = new UdpPeak(server, Math.max(answers, before.answers()), Math.max(bytes, before.bytes()));
        return answers < before.answers() && bytes + bytes / answers <= before.bytes()
                ? Extent.COMPLETE
                : Extent.UNKNOWN;
    }

    private Message sendOverUdp(Message query, InetSocketAddress server) throws IOException {
        return query.getQuestion().getType() == Type.SRV
                ? DnsExchange.overUdp(query, server, timeout)
                : DnsExchange.overUdpOrTcp(query, server, timeout);
    }

    /** A referral, or an empty response that is flagged as cut, says nothing about the name. */
    private static boolean isAnswer(Message response) {
        boolean conclusive = !response.getHeader().getFlag(Flags.TC)
                && (response.getHeader().getFlag(Flags.AA)
                        || response.getHeader().getFlag(Flags.RA));
        return response.getRcode() == Rcode.NXDOMAIN
                || (response.getRcode() == Rcode.NOERROR
                        && (conclusive || !response.getSection(Section.ANSWER).isEmpty()));
    }

    private static List<InetSocketAddress> systemServers() {
        ResolverConfig.refresh();
        return ResolverConfig.getCurrentConfig().servers();
    }
}
