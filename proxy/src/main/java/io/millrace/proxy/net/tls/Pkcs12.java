package io.millrace.proxy.net.tls;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the certificates and private keys of a PKCS#12 file (RFC 7292) as the equivalent PEM blocks.
 *
 * <p>The JDK's key store is not used because it skips unencrypted keys and CA certificates that keytool did not write, and JDK 17
 * rejects non-ASCII passwords. The MAC is not verified: like a PEM file, the file is protected by its permissions.
 */
@NullMarked
final class Pkcs12 {
    private static final String DATA = "2a864886f70d010701";
    private static final String ENCRYPTED_DATA = "2a864886f70d010706";
    private static final String KEY_BAG = "2a864886f70d010c0a0101";
    private static final String ENCRYPTED_KEY_BAG = "2a864886f70d010c0a0102";
    private static final String CERTIFICATE_BAG = "2a864886f70d010c0a0103";
    private static final int IMPLICIT_STRING = 0x80;

    private final char @Nullable [] password;
    private final List<Pem.Block> blocks = new ArrayList<>();

    private Pkcs12(char @Nullable [] password) {
        this.password = password;
    }

    /** Whether the file starts with a sequence whose first element is version 3, which no key or certificate does. */
    static boolean matches(byte[] file) {
        if (file.length < 2 || file[0] != Der.SEQUENCE) {
            return false;
        }
        int at = 2 + (file[1] < 0 ? file[1] & 0x7f : 0);
        return file.length > at + 2 && file[at] == Der.INTEGER && file[at + 1] == 1 && file[at + 2] == 3;
    }

    /** A null {@code password} opens files that are not encrypted or have an empty password. */
    static List<Pem.Block> blocks(byte[] file, char @Nullable [] password) throws MaterialException {
        ByteBuffer pfx = Der.take(Ber.toDer(file), Der.SEQUENCE);
        Der.take(pfx, Der.INTEGER);
        Pkcs12 reader = new Pkcs12(password);
        ByteBuffer safes = Der.take(Ber.toDer(reader.takeContent(pfx)), Der.SEQUENCE);
        while (safes.hasRemaining()) {
            ByteBuffer bags = Der.take(Ber.toDer(reader.takeContent(safes)), Der.SEQUENCE);
            while (bags.hasRemaining()) {
                reader.readBag(Der.take(bags, Der.SEQUENCE));
            }
        }
        return reader.blocks;
    }

    /** Takes a PKCS#7 ContentInfo and returns its decrypted content. */
    private byte[] takeContent(ByteBuffer from) throws MaterialException {
        ByteBuffer info = Der.take(from, Der.SEQUENCE);
        String type = takeType(info);
        ByteBuffer content = Der.take(info, Der.TAGGED);
        if (type.equals(DATA)) {
            return Ber.joinStrings(content);
        }
        if (!type.equals(ENCRYPTED_DATA)) {
            throw new MaterialException("it is protected by a public key (expected: PKCS#12 with a password or none)");
        }
        ByteBuffer fields = Der.take(content, Der.SEQUENCE);
        Der.take(fields, Der.INTEGER);
        ByteBuffer encrypted = Der.take(fields, Der.SEQUENCE);
        takeType(encrypted);
        byte[] algorithm = Der.value(Der.SEQUENCE, Der.bytes(Der.take(encrypted, Der.SEQUENCE)));
        ByteBuffer whole = Der.takeOrNull(encrypted, IMPLICIT_STRING);
        byte[] data = whole == null ? Ber.joinStrings(Der.take(encrypted, Der.TAGGED)) : Der.bytes(whole);
        return decrypt(Der.value(Der.SEQUENCE, algorithm, Der.value(Der.OCTET_STRING, data)));
    }

    private void readBag(ByteBuffer bag) throws MaterialException {
        String type = takeType(bag);
        ByteBuffer value = Der.take(bag, Der.TAGGED);
        switch (type) {
            case KEY_BAG -> add("PRIVATE KEY", Der.bytes(value));
            case ENCRYPTED_KEY_BAG -> add("PRIVATE KEY", decrypt(Der.bytes(value)));
            case CERTIFICATE_BAG -> {
                ByteBuffer certificate = Der.take(value, Der.SEQUENCE);
                takeType(certificate);
                add("CERTIFICATE", Ber.joinStrings(Der.take(certificate, Der.TAGGED)));
            }
            default -> {
                // CRLs and secret keys are not needed.
            }
        }
    }

    private void add(String label, byte[] content) {
        blocks.add(new Pem.Block(label, Map.of(), content));
    }

    private byte[] decrypt(byte[] encrypted) throws MaterialException {
        if (password != null && password.length > 0) {
            return PrivateKeys.decrypted(encrypted, password);
        }
        try {
            return PrivateKeys.decrypted(encrypted, new char[0]);
        } catch (MaterialException notEmpty) {
            try {
                // The legacy ciphers also encode an empty password without its terminator; the JDK spells that as one
                // NUL.
                return PrivateKeys.decrypted(encrypted, new char[1]);
            } catch (MaterialException e) {
                throw new MaterialException(
                        "it is PKCS#12 with a password (expected: password-file beside certificate; a CA file takes no"
                                + " password, so convert it with openssl pkcs12 -nokeys)",
                        e);
            }
        }
    }

    private static String takeType(ByteBuffer from) throws MaterialException {
        return HexFormat.of().formatHex(Der.bytes(Der.take(from, Der.OBJECT_IDENTIFIER)));
    }
}
