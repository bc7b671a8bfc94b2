package io.millrace.proxy.testing.udp;

import io.millrace.proxy.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.xbill.DNS.ClientSubnetOption;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Sends A queries over UDP. It never retries, so a lost query is an {@link UncheckedIOException}. */
public record DnsClient(InetSocketAddress server) {

    private static final int TIMEOUT_MILLIS = 10_000;

    /** The addresses in the answer. */
    public List<String> resolve(String name) {
        return resolve(name, null);
    }

    /** Sends the /24 of {@code subnet} as the EDNS Client Subnet, unless it is null. */
    public List<String> resolve(String name, String subnet) {
        try (DatagramSocket socket = new DatagramSocket()) {
            Message query =
                    Message.newQuery(org.xbill.DNS.Record.newRecord(Name.fromString(name + "."), Type.A, DClass.IN));
            if (subnet != null) {
                ClientSubnetOption option = new ClientSubnetOption(24, InetAddress.getByName(subnet));
                query.addRecord(new OPTRecord(1232, 0, 0, 0, option), Section.ADDITIONAL);
            }
            byte[] wire = query.toWire();
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.connect(server);
            socket.send(new DatagramPacket(wire, wire.length));
            DatagramPacket response = new DatagramPacket(new byte[1232], 1232);
            socket.receive(response);
            return new Message(response.getData())
                    .getSection(Section.ANSWER).stream()
                            .filter(answer -> answer.getType() == Type.A)
                            .map(answer -> answer.rdataToString())
                            .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the answer is exactly this address. */
    public void await(String name, String address) {
        Await.until(name + " resolves to " + address, () -> resolve(name).equals(List.of(address)));
    }
}
