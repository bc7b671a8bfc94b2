package io.millrace.proxy.net.tls.hello;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * A ClientHello read in the plainest way: whole, by streams and exceptions, with no thought of speed or of bounds.
 *
 * <p>What the reader of the program is held against.
 */
final class PlainHello {

    private PlainHello() {}

    /** Name and protocols, as text; "refused", or "more" where the bytes are the beginning of a sound hello. */
    static String described(byte[] bytes) {
        try {
            byte[] message = message(new DataInputStream(new ByteArrayInputStream(bytes)));
            try {
                return parsed(message);
            } catch (EOFException inconsistent) {
                return "refused";
            }
        } catch (EOFException more) {
            return "more";
        } catch (IOException refused) {
            return "refused";
        }
    }

    private static byte[] message(DataInputStream in) throws IOException {
        byte[] message = new byte[65_536];
        int taken = 0;
        int rawBytes = 0;
        while (true) {
            require(in.readUnsignedByte() == 22);
            require(in.readUnsignedByte() == 3);
            in.readUnsignedByte();
            int length = in.readUnsignedShort();
            require(length > 0 && length <= 16384);
            rawBytes += 5 + length;
            require(rawBytes <= 32768);
            for (int left = length - 1; left >= 0; left--) {
                message[taken] = (byte) in.readUnsignedByte();
                taken++;
                require(message[0] == 1);
                if (taken >= 4) {
                    int total = 4 + ((message[1] & 255) << 16 | (message[2] & 255) << 8 | message[3] & 255);
                    require(total <= 32768 && taken + left <= total);
                    if (taken == total) {
                        return Arrays.copyOf(message, total);
                    }
                }
            }
        }
    }

    private static String parsed(byte[] message) throws IOException {
        DataInputStream in = stream(message);
        in.readFully(new byte[4 + 2 + 32]);
        require(block(in, in.readUnsignedByte()).length <= 32);
        byte[] ciphers = block(in, in.readUnsignedShort());
        require(ciphers.length > 0 && ciphers.length % 2 == 0);
        require(block(in, in.readUnsignedByte()).length > 0);
        String name = null;
        List<String> protocols = new ArrayList<>();
        if (in.available() > 0) {
            byte[] all = block(in, in.readUnsignedShort());
            require(in.available() == 0);
            Set<Integer> types = new HashSet<>();
            for (DataInputStream extensions = stream(all); extensions.available() > 0; ) {
                int type = extensions.readUnsignedShort();
                DataInputStream data = stream(block(extensions, extensions.readUnsignedShort()));
                require(types.add(type));
                if (type == 0) {
                    name = name(data);
                } else if (type == 16) {
                    protocols = protocols(data);
                } else if (type == 13 || type == 43) {
                    byte[] list = block(data, type == 13 ? data.readUnsignedShort() : data.readUnsignedByte());
                    require(list.length > 0 && list.length % 2 == 0 && data.available() == 0);
                }
            }
        }
        return name + " " + protocols;
    }

    private static String name(DataInputStream data) throws IOException {
        DataInputStream names = stream(block(data, data.readUnsignedShort()));
        require(data.available() == 0 && names.readUnsignedByte() == 0);
        String name = latin1(block(names, names.readUnsignedShort())).replaceFirst("\\.\\z", "");
        require(names.available() == 0 && name.length() <= 253);
        boolean numbers = true;
        for (String label : name.split("\\.", -1)) {
            require(!label.isEmpty() && label.length() <= 63);
            for (char c : label.toCharArray()) {
                require(c < 128 && (Character.isLetterOrDigit(c) || c == '-' || c == '_'));
                numbers &= Character.isDigit(c);
            }
        }
        require(!numbers);
        return name.toLowerCase(Locale.ROOT);
    }

    private static List<String> protocols(DataInputStream data) throws IOException {
        DataInputStream list = stream(block(data, data.readUnsignedShort()));
        require(data.available() == 0 && list.available() > 0);
        List<String> protocols = new ArrayList<>();
        while (list.available() > 0) {
            byte[] protocol = block(list, list.readUnsignedByte());
            require(protocol.length > 0);
            protocols.add(latin1(protocol));
        }
        return protocols;
    }

    private static byte[] block(DataInputStream in, int length) throws IOException {
        byte[] block = new byte[length];
        in.readFully(block);
        return block;
    }

    private static DataInputStream stream(byte[] bytes) {
        return new DataInputStream(new ByteArrayInputStream(bytes));
    }

    private static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static void require(boolean sound) throws IOException {
        if (!sound) {
            throw new IOException("refused");
        }
    }
}
