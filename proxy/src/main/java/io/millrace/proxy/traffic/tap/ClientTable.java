package io.millrace.proxy.traffic.tap;

import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.tap.ClientTraffic.Order;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The heaviest clients among any number, by lossy counting: a full table drops its lighter half, and a client that
 * comes later is credited with the weight that it may have lost. So no client heavier than {@link Top#undercount} is
 * missing, and that is at most 1/4096 of the total. A client is an IPv4 address or an IPv6 /64.
 *
 * <p>Threading: one thread at a time. Limits: {@value #MAX_CLIENTS} clients, about 1.5 MB.
 */
@NullMarked
public final class ClientTable {

    static final int MAX_CLIENTS = 8192;

    /** No /64 in use begins with these bits. */
    private static final long IPV4 = 0xffff_0000_0000L;

    /**
     * The heaviest clients of a table, in order.
     *
     * @param undercount by how much the figure that they are ranked by can be too low
     * @param omitted the figure of the heaviest client that was left out of the list
     */
    public record Top(List<ClientTraffic> clients, ClientTraffic total, long undercount, long omitted) {}

    private final class Row {
        final @Nullable InetAddress address;
        final long credit = dropped;
        boolean several;
        long requests;
        long errors;
        long bytes;
        long connections;

        Row(@Nullable InetAddress address) {
            this.address = address;
        }

        void add(long moreRequests, long moreErrors, long moreBytes, long moreConnections) {
            requests += moreRequests;
            errors += moreErrors;
            bytes += moreBytes;
            connections += moreConnections;
        }

        void add(ClientTraffic more) {
            add(more.requests(), more.errors(), more.bytes(), more.connections());
        }

        long weight() {
            return order.of(requests, errors, bytes, connections);
        }

        ClientTraffic traffic() {
            return new ClientTraffic(address == null ? null : text(address), requests, errors, bytes, connections);
        }

        private String text(InetAddress first) {
            if (!several) {
                return ClientAddress.text(first);
            }
            byte[] network = first.getAddress();
            Arrays.fill(network, Long.BYTES, network.length, (byte) 0);
            return ClientAddress.text(IpLiteral.ofBytes(network)) + "/" + Long.SIZE;
        }
    }

    private final Order order;

    /** Its keys are comparable, so addresses that are chosen to collide cost little. */
    private final Map<Long, Row> rows = new HashMap<>();

    private final Row total = new Row(null);

    /** The most that a dropped client can have weighed. */
    private long dropped;

    /** The undercounts of the tables that were merged into this one. */
    private long inherited;

    public ClientTable(Order order) {
        this.order = order;
    }

    void add(InetAddress client, long requests, long errors, long bytes, long connections) {
        total.add(requests, errors, bytes, connections);
        rowOf(client).add(requests, errors, bytes, connections);
    }

    /** Adds the result of another worker or node. */
    public void merge(Top other) {
        total.add(other.total());
        inherited += other.undercount() + other.omitted();
        for (ClientTraffic client : other.clients()) {
            Cidr block = Cidr.parse(Objects.requireNonNull(client.address()));
            Row row = rowOf(block.network());
            row.several |= block.prefixBits() == Long.SIZE;
            row.add(client);
        }
    }

    private Row rowOf(InetAddress client) {
        ByteBuffer bytes = ByteBuffer.wrap(client.getAddress());
        long key = bytes.remaining() == Integer.BYTES ? IPV4 | Integer.toUnsignedLong(bytes.getInt()) : bytes.getLong();
        Row row = rows.get(key);
        if (row == null) {
            if (rows.size() == MAX_CLIENTS) {
                dropLighterHalf();
            }
            row = new Row(client);
            rows.put(key, row);
        }
        row.several |= !client.equals(row.address);
        return row;
    }

    private void dropLighterHalf() {
        dropped = rows.values().stream()
                .mapToLong(row -> row.credit + row.weight())
                .sorted()
                .toArray()[MAX_CLIENTS / 2];
        rows.values().removeIf(row -> row.credit + row.weight() <= dropped);
    }

    /** At most {@code limit} clients. */
    public Top top(int limit) {
        List<Row> heaviest = rows.values().stream()
                .sorted(Comparator.comparingLong(Row::weight).reversed())
                .toList();
        return new Top(
                heaviest.stream().limit(limit).map(Row::traffic).toList(),
                total.traffic(),
                dropped + inherited,
                heaviest.size() > limit ? heaviest.get(limit).weight() : 0);
    }
}
