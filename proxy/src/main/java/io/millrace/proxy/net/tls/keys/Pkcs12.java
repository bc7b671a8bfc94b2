package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.probe.Pem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.pkcs.CertBag;
import org.bouncycastle.asn1.pkcs.ContentInfo;
import org.bouncycastle.asn1.pkcs.EncryptedData;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.SafeBag;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the certificates and private keys of a PKCS#12 file (RFC 7292) as the equivalent PEM blocks.
 *
 * <p>A {@code KeyStore} is not used because the JDK's skips unencrypted keys and CA certificates that keytool did not write. The MAC
 * is not verified: like a PEM file, the file is protected by its permissions.
 */
@NullMarked
final class Pkcs12 {
    private Pkcs12() {}

    /** A null {@code password} opens files that are not encrypted or have an empty password. */
    static List<Pem.Block> blocks(byte[] file, char @Nullable [] password) throws MaterialException {
        char[] secret = password == null ? new char[0] : password;
        List<Pem.Block> blocks = new ArrayList<>();
        try {
            for (ASN1Encodable safe : open(sequence(file).getObjectAt(1), secret)) {
                for (ASN1Encodable bag : open(safe, secret)) {
                    read(SafeBag.getInstance(bag), secret, blocks);
                }
            }
            return blocks;
        } catch (IOException | RuntimeException e) {
            throw new MaterialException("its content is damaged (expected: PKCS#12)", e);
        } catch (MaterialException e) {
            if (secret.length > 0 || !KeyDecryption.WRONG_PASSWORD.equals(e.getMessage())) {
                throw e;
            }
            throw new MaterialException(
                    "it is PKCS#12 with a password (expected: password-file beside certificate; a CA file takes no"
                            + " password, so convert it with openssl pkcs12 -nokeys)",
                    e);
        }
    }

    private static ASN1Sequence open(ASN1Encodable contentInfo, char[] password) throws MaterialException {
        ContentInfo info = ContentInfo.getInstance(contentInfo);
        if (info.getContentType().equals(PKCSObjectIdentifiers.data)) {
            return sequence(octets(info.getContent()));
        }
        if (!info.getContentType().equals(PKCSObjectIdentifiers.encryptedData)) {
            throw new MaterialException("it is protected by a public key (expected: PKCS#12 with a password or none)");
        }
        EncryptedData data = EncryptedData.getInstance(info.getContent());
        return sequence(KeyDecryption.decrypt(data.getEncryptionAlgorithm(), octets(data.getContent()), password));
    }

    /** Skips CRLs and secret keys. */
    private static void read(SafeBag bag, char[] password, List<Pem.Block> blocks)
            throws IOException, MaterialException {
        byte[] value = bag.getBagValue().toASN1Primitive().getEncoded(ASN1Encoding.DL);
        if (bag.getBagId().equals(PKCSObjectIdentifiers.keyBag)) {
            blocks.add(new Pem.Block("PRIVATE KEY", Map.of(), value));
        } else if (bag.getBagId().equals(PKCSObjectIdentifiers.pkcs8ShroudedKeyBag)) {
            blocks.add(new Pem.Block("PRIVATE KEY", Map.of(), KeyDecryption.pkcs8(value, password)));
        } else if (bag.getBagId().equals(PKCSObjectIdentifiers.certBag)) {
            blocks.add(new Pem.Block(
                    "CERTIFICATE", Map.of(), octets(CertBag.getInstance(value).getCertValue())));
        }
    }

    private static byte[] octets(ASN1Encodable string) {
        return ASN1OctetString.getInstance(string).getOctets();
    }

    /** Parses the sequence at the start of {@code ber}. */
    static ASN1Sequence sequence(byte[] ber) throws MaterialException {
        try (ASN1InputStream in = new ASN1InputStream(ber)) {
            return ASN1Sequence.getInstance(Objects.requireNonNull(in.readObject()));
        } catch (IOException | RuntimeException e) {
            throw new MaterialException(
                    "its content is cut short, damaged or nested too deeply (expected: DER or BER)", e);
        }
    }
}
