package io.millrace.proxy.net.tls.keys;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.internal.tcnative.Buffer;
import io.netty.internal.tcnative.SSL;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;

/** A certificate chain and its private key in BoringSSL's memory. Threading: any, until {@link #release}. */
@NullMarked
public final class NativeKeyPair {
    private interface Parser {
        long parse(long bio) throws Exception;
    }

    private final long chain;
    private final long key;

    private NativeKeyPair(long chain, long key) {
        this.chain = chain;
        this.key = key;
    }

    public static NativeKeyPair of(Identity identity) throws SSLException {
        EncodedPair pair = identity.pair();
        long key = parseKey(pair.key);
        try {
            StringBuilder chain = new StringBuilder(pem("CERTIFICATE", pair.leaf));
            for (X509Certificate certificate : pair.issuers) {
                chain.append(pem("CERTIFICATE", certificate.getEncoded()));
            }
            return new NativeKeyPair(parse(chain.toString(), SSL::parseX509Chain), key);
        } catch (SSLException | CertificateEncodingException e) {
            SSL.freePrivateKey(key);
            throw failure(e);
        }
    }

    /** Whether BoringSSL accepts a private key. */
    static boolean parses(byte[] pkcs8) {
        try {
            SSL.freePrivateKey(parseKey(pkcs8));
            return true;
        } catch (SSLException refused) {
            return false;
        }
    }

    /** The engine takes references of its own. */
    public void setOn(ReferenceCountedOpenSslEngine engine) throws SSLException {
        try {
            SSL.setKeyMaterial(engine.sslPointer(), chain, key);
        } catch (Exception e) {
            throw failure(e);
        }
    }

    public void release() {
        SSL.freeX509Chain(chain);
        SSL.freePrivateKey(key);
    }

    private static long parseKey(byte[] pkcs8) throws SSLException {
        return parse(pem("PRIVATE KEY", pkcs8), bio -> SSL.parsePrivateKey(bio, null));
    }

    private static String pem(String label, byte[] der) {
        return "-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder().encodeToString(der) + "\n-----END " + label
                + "-----\n";
    }

    private static long parse(String pem, Parser parser) throws SSLException {
        OpenSsl.ensureAvailability();
        ByteBuf text = Unpooled.directBuffer(pem.length()).writeBytes(pem.getBytes(StandardCharsets.US_ASCII));
        long bio = 0;
        try {
            bio = SSL.newMemBIO();
            SSL.bioWrite(bio, Buffer.address(text.nioBuffer()), pem.length());
            return parser.parse(bio);
        } catch (Exception e) {
            throw failure(e);
        } finally {
            if (bio != 0) {
                SSL.freeBIO(bio);
            }
            text.setZero(0, pem.length()).release();
        }
    }

    /** An error left in the thread's queue would be blamed on its next connection. */
    private static SSLException failure(Exception cause) {
        SSL.clearError();
        return new SSLException(cause.getMessage(), cause);
    }
}
