package io.millrace.proxy.net.tls.keys;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;

/**
 * A throwaway P-256 certificate (RFC 5280, 4.1) for connections of the process to itself. Bouncy Castle's builder is
 * not used, because opening its signed jar would cost every standby time and memory.
 *
 * @param pem the certificate and its key
 */
@NullMarked
public record SelfSigned(String pem, X509Certificate certificate, PrivateKey key) {

    private static final int BIT_STRING = 0x03;
    private static final int UTF8_STRING = 0x0c;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SET = 0x31;
    private static final int DNS_NAME = 0x82;
    private static final String ECDSA_WITH_SHA256 = "2a8648ce3d040302";
    private static final String COMMON_NAME = "550403";
    private static final String SUBJECT_ALT_NAME = "551d11";

    public static SelfSigned of(String host) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair keys = generator.generateKeyPair();
        byte[] algorithm = sequence(oid(ECDSA_WITH_SHA256));
        byte[] name = sequence(Der.value(SET, sequence(oid(COMMON_NAME), text(UTF8_STRING, host))));
        byte[] hosts = sequence(oid(SUBJECT_ALT_NAME), Der.value(Der.OCTET_STRING, sequence(text(DNS_NAME, host))));
        byte[] content = sequence(
                Der.value(Der.TAGGED, Der.value(Der.INTEGER, new byte[] {2})),
                Der.value(Der.INTEGER, new byte[] {1}),
                algorithm,
                name,
                sequence(text(UTC_TIME, "700101000000Z"), text(GENERALIZED_TIME, "21991231235959Z")),
                name,
                keys.getPublic().getEncoded(),
                Der.value(Der.TAGGED + 3, sequence(hosts)));
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(keys.getPrivate());
        signature.update(content);
        byte[] certificate = sequence(content, algorithm, Der.value(BIT_STRING, new byte[1], signature.sign()));
        return new SelfSigned(
                block("CERTIFICATE", certificate)
                        + block("PRIVATE KEY", keys.getPrivate().getEncoded()),
                (X509Certificate) CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(certificate)),
                keys.getPrivate());
    }

    private static byte[] sequence(byte[]... parts) {
        return Der.value(Der.SEQUENCE, parts);
    }

    private static byte[] oid(String hex) {
        return Der.value(Der.OBJECT_IDENTIFIER, HexFormat.of().parseHex(hex));
    }

    private static byte[] text(int tag, String text) {
        return Der.value(tag, text.getBytes(US_ASCII));
    }

    private static String block(String label, byte[] encoded) {
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(encoded);
        return "-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n";
    }
}
