package io.millrace.gtm.testing;

import io.netty.util.NetUtil;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Writes small MaxMind DB files: an IPv6 tree with IPv4 under ::/96 and aliased at ::ffff:0:0/96. */
public final class MmdbWriter {
    private static final int EMPTY = 0;

    /** Nested maps are written as pointers, as in the GeoLite2 files. */
    private record Pointer(int offset) {}

    /** Each node has two records: EMPTY, the index of a node, or -1 - offset for data. */
    private final List<int[]> nodes = new ArrayList<>(List.<int[]>of(new int[2]));

    private final ByteArrayOutputStream data = new ByteArrayOutputStream();

    private int recordBits = 24;

    /** Sets the size of the tree's records: 24, 28 or 32. */
    public MmdbWriter recordBits(int bits) {
        recordBits = bits;
        return this;
    }

    /** Leaves unused bytes in the data section, so that later records have large offsets. */
    public MmdbWriter skip(int bytes) {
        data.writeBytes(new byte[bytes]);
        return this;
    }

    /** Adds a network that overlaps no earlier one. Values are maps, lists, strings, Integers (uint32) and so on. */
    public MmdbWriter add(String cidr, Map<String, ?> record) {
        int slash = cidr.indexOf('/');
        byte[] address = NetUtil.createByteArrayFromIpAddressString(cidr.substring(0, slash));
        byte[] bits = new byte[16];
        System.arraycopy(address, 0, bits, 16 - address.length, address.length);
        Map<String, Object> members = new TreeMap<>(record);
        members.replaceAll((name, value) -> value instanceof Map<?, ?> ? store(value) : value);
        link(
                bits,
                128 - 8 * address.length + Integer.parseInt(cidr.substring(slash + 1)),
                -1 - store(members).offset());
        return this;
    }

    private Pointer store(Object value) {
        Pointer pointer = new Pointer(data.size());
        encode(value, data);
        return pointer;
    }

    private void link(byte[] bits, int length, int target) {
        nodes.get(walk(bits, length - 1))[bit(bits, length - 1)] = target;
    }

    private int walk(byte[] bits, int depth) {
        int node = 0;
        for (int i = 0; i < depth; i++) {
            int[] records = nodes.get(node);
            if (records[bit(bits, i)] == EMPTY) {
                records[bit(bits, i)] = nodes.size();
                nodes.add(new int[2]);
            }
            node = records[bit(bits, i)];
        }
        return node;
    }

    private static int bit(byte[] bits, int index) {
        return (bits[index / 8] >> (7 - index % 8)) & 1;
    }

    public byte[] toBytes() {
        byte[] mapped = new byte[16];
        mapped[10] = -1;
        mapped[11] = -1;
        link(mapped, 96, walk(new byte[16], 96));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int[] node : nodes) {
            long left = pointer(node[0]);
            long right = pointer(node[1]);
            if (recordBits == 28) {
                left = ((left & 0xffffff) << 4) | (left >> 24);
            }
            number((left << recordBits) | right, recordBits / 4, out);
        }
        out.writeBytes(new byte[16]);
        out.writeBytes(data.toByteArray());
        out.writeBytes("\u00ab\u00cd\u00efMaxMind.com".getBytes(StandardCharsets.ISO_8859_1));
        encode(
                Map.of(
                        "binary_format_major_version",
                        (short) 2,
                        "binary_format_minor_version",
                        (short) 0,
                        "build_epoch",
                        1_700_000_000L,
                        "database_type",
                        "Test",
                        "description",
                        Map.of("en", "Test"),
                        "ip_version",
                        (short) 6,
                        "languages",
                        List.of("en"),
                        "node_count",
                        nodes.size(),
                        "record_size",
                        (short) recordBits),
                out);
        return out.toByteArray();
    }

    private int pointer(int record) {
        return record > 0 ? record : record == EMPTY ? nodes.size() : nodes.size() + 16 - 1 - record;
    }

    private static void number(long value, int bytes, ByteArrayOutputStream out) {
        out.write(ByteBuffer.allocate(8).putLong(value).array(), 8 - bytes, bytes);
    }

    /** Replaces the file in one step, as a database updater does. */
    public Path write(Path file) throws IOException {
        Path next = Files.write(file.resolveSibling(file.getFileName() + ".new"), toBytes());
        return Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private static void encode(Object value, ByteArrayOutputStream out) {
        if (value instanceof String text) {
            bytes(2, text.getBytes(StandardCharsets.UTF_8), out);
        } else if (value instanceof Pointer pointer) {
            int offset = pointer.offset();
            if (offset < 2048) {
                number(0x2000 | offset, 2, out);
            } else if (offset < 526_336) {
                number(0x280000 | (offset - 2048), 3, out);
            } else {
                number(0x30000000 | (offset - 526_336), 4, out);
            }
        } else if (value instanceof Short number) {
            bytes(5, ByteBuffer.allocate(2).putShort(number).array(), out);
        } else if (value instanceof Integer number) {
            bytes(6, ByteBuffer.allocate(4).putInt(number).array(), out);
        } else if (value instanceof Long number) {
            bytes(9, ByteBuffer.allocate(8).putLong(number).array(), out);
        } else if (value instanceof List<?> list) {
            control(11, list.size(), out);
            list.forEach(item -> encode(item, out));
        } else {
            Map<?, ?> map = new TreeMap<>((Map<?, ?>) value);
            control(7, map.size(), out);
            map.forEach((key, item) -> {
                encode(key, out);
                encode(item, out);
            });
        }
    }

    private static void bytes(int type, byte[] payload, ByteArrayOutputStream out) {
        control(type, payload.length, out);
        out.writeBytes(payload);
    }

    private static void control(int type, int size, ByteArrayOutputStream out) {
        out.write((type < 8 ? type << 5 : 0) | Math.min(size, 29));
        if (type >= 8) {
            out.write(type - 7);
        }
        if (size >= 29) {
            out.write(size - 29);
        }
    }
}
