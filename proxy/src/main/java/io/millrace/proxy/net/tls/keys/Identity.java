package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.hello.EcCurve;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * A certificate that can be shown: its chain, its private key, which belongs to it, and the authority's answer to staple.
 *
 * <p>Threading: any.
 */
public final class Identity {
    private final CertificateFiles files;
    private final EncodedPair pair;
    private final Staple stapleOrNull;
    private final Set<String> names;
    private final Source source;

    /** Null unless {@link IdentityReader} can tell by it that the files are unchanged. */
    volatile IdentityReader.Seal seal;

    /** The SHA-256 of the contents that were parsed, the warning about them, and the lifetime of their chain. */
    private record Source(byte[] digest, String warningOrNull, Lifetime lifetime) {}

    private Identity(CertificateFiles files, EncodedPair pair, Staple stapleOrNull, Set<String> names, Source source) {
        this.files = files;
        this.pair = pair;
        this.stapleOrNull = stapleOrNull;
        this.names = names.size() == 1 ? Set.copyOf(names) : names;
        this.source = source;
    }

    /**
     * One from memory. Throws {@link IllegalArgumentException} for a key on an unknown curve.
     *
     * @param chain the certificate itself first
     */
    public Identity(List<X509Certificate> chain, PrivateKey key, Set<String> names) {
        this(null, EncodedPair.keeping(chain, key), null, names, null);
    }

    /** Null for one from memory. */
    public CertificateFiles files() {
        return files;
    }

    /** The certificate itself first. As {@link #leaf} and {@link #key}, it makes this one take more heap for good. */
    public List<X509Certificate> chain() {
        return pair.parsed().chain();
    }

    public X509Certificate leaf() {
        return chain().getFirst();
    }

    public PrivateKey key() {
        return pair.parsed().key();
    }

    /** The certificate itself in DER. */
    public byte[] encodedLeaf() {
        return pair.leaf.clone();
    }

    EncodedPair pair() {
        return pair;
    }

    /** Null where none is named. */
    public Staple stapleOrNull() {
        return stapleOrNull;
    }

    /** The names that it is for, in lower case. */
    public Set<String> names() {
        return names;
    }

    /** The curve of its ECDSA key; null where the key is for RSA. */
    public EcCurve curveOrNull() {
        return pair.curve;
    }

    public Validity validity() {
        return pair.validity;
    }

    /** Only for one from files. */
    public Lifetime lifetime() {
        return source.lifetime;
    }

    /** Whether both were made from the same file contents, with the same OCSP response. Only for those from files. */
    public boolean isSameAs(Identity other) {
        return equals(other)
                || (Arrays.equals(source.digest, other.source.digest)
                        && Arrays.equals(ocspOrNull(), other.ocspOrNull()));
    }

    private byte[] ocspOrNull() {
        return stapleOrNull == null ? null : stapleOrNull.response();
    }

    /** Reads and checks the files; null when they cannot be used, and then {@code loading} has problems. */
    public static Identity loadOrNull(CertificateFiles files, Loading loading) {
        return loadOrNull(files, null, Provider.JDK, loading);
    }

    /**
     * As {@link #loadOrNull(CertificateFiles, Loading)}, but what cannot be used stays as it was: the certificate with its key, or the
     * authority's answer.
     *
     * @param beforeOrNull what the same files said before; null for nothing
     * @param provider that checks the key
     */
    public static Identity loadOrNull(
            CertificateFiles files, Identity beforeOrNull, Provider provider, Loading loading) {
        Identity read = pairOrNull(files, beforeOrNull, provider, loading);
        if (read != null && read.source.warningOrNull != null) {
            loading.warn(read.source.warningOrNull);
        }
        Identity pair = read == null ? beforeOrNull : read.orValid(beforeOrNull, loading);
        if (files.ocsp() == null) {
            return pair;
        }
        byte[] answer = answerOrNull(files.ocsp(), loading);
        if (answer == null && beforeOrNull != null) {
            answer = beforeOrNull.stapleOrNull.response();
        }
        return pair == null || answer == null ? null : pair.with(Staple.of(files.ocsp(), answer, pair.chain()));
    }

    /** This one, unless only {@code activeOrNull} is valid now. That stays until it expires or this one begins. */
    public Identity orValid(Identity activeOrNull, Loading loading) {
        Instant now = loading.now();
        Validity own = validity();
        Validity active = activeOrNull == null ? null : activeOrNull.validity();
        if (own.includes(now) || active == null || !active.includes(now)) {
            return this;
        }
        boolean early = now.isBefore(own.begin());
        Instant until = early && own.begin().isBefore(active.end()) ? own.begin() : active.end();
        String why = early ? "is not valid before " + own.begin() : "expired on " + own.end();
        loading.hold(
                files.chain(),
                "the certificate in " + files.chain() + " " + why + "; the old one stays active until " + until
                        + " by this node's clock. To switch now, reload with another file name, or restart",
                until);
        return activeOrNull;
    }

    private Identity with(Staple staple) {
        return new Identity(files, pair, staple, names, source);
    }

    /** Unchanged contents are not parsed or checked again. */
    private static Identity pairOrNull(
            CertificateFiles files, Identity beforeOrNull, Provider provider, Loading loading) {
        char[] password = passwordOrNull(files.passwordFile(), loading);
        boolean oneFile = files.key().equals(files.chain());
        byte[] chainFile = loading.readOrNull(files.chain());
        byte[] keyFile = null;
        if (password != null || files.passwordFile() == null) {
            keyFile = oneFile ? chainFile : loading.readOrNull(files.key());
        }
        byte[] digest = chainFile == null || keyFile == null ? null : digest(chainFile, keyFile, password);
        if (beforeOrNull != null && Arrays.equals(beforeOrNull.source.digest, digest)) {
            loading.warnOfReaders(files.key(), "private key");
            return beforeOrNull;
        }
        List<X509Certificate> certificates =
                loading.partsOrNull(files.chain(), chainFile, file -> Chain.certificates(file, password));
        boolean alreadyRefused = keyFile == null || (certificates == null && oneFile);
        PrivateKey key = alreadyRefused ? null : keyOrNull(files, keyFile, password, loading);
        if (certificates == null || key == null) {
            return null;
        }
        List<X509Certificate> chain = ChainOrder.chainOf(key, certificates, provider);
        if (chain.isEmpty()) {
            loading.refuse(
                    files.key(),
                    "the private key in " + files.key() + " is not that of the certificate in " + files.chain()
                            + " (expected: the key of one of the certificates in that file)");
            return null;
        }
        Source source = new Source(
                digest,
                unusedWarningOrNull(files.chain(), certificates, chain),
                Lifetime.ofChain(files.chain(), chain));
        return new Identity(files, EncodedPair.of(chain, key), null, Chain.names(chain.get(0)), source);
    }

    private static byte[] digest(byte[] chainFile, byte[] keyFile, char[] passwordOrNull) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update(ByteBuffer.allocate(2 * Integer.BYTES)
                    .putInt(chainFile.length)
                    .putInt(keyFile.length)
                    .array());
            sha.update(chainFile);
            if (keyFile != chainFile) {
                sha.update(keyFile);
            }
            if (passwordOrNull != null) {
                sha.update(StandardCharsets.UTF_8.encode(CharBuffer.wrap(passwordOrNull)));
            }
            return sha.digest();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private static char[] passwordOrNull(FileRef fileOrNull, Loading loading) {
        byte[] text = fileOrNull == null ? null : loading.readOrNull(fileOrNull);
        if (text == null) {
            return null;
        }
        loading.warnOfReaders(fileOrNull, "password");
        return firstLine(text);
    }

    private static PrivateKey keyOrNull(CertificateFiles files, byte[] file, char[] passwordOrNull, Loading loading) {
        try {
            PrivateKey key = PrivateKeys.read(file, passwordOrNull);
            loading.warnOfReaders(files.key(), "private key");
            return key;
        } catch (MaterialException e) {
            String hint = files.key().equals(files.chain()) && e.getMessage().startsWith(PrivateKeys.NO_KEY)
                    ? "; if the key is in another file, name it with key"
                    : "";
            loading.refuse(files.key(), files.key() + ": " + e.getMessage() + hint);
            return null;
        }
    }

    private static char[] firstLine(byte[] text) {
        String whole = new String(text, StandardCharsets.UTF_8);
        int end = whole.indexOf('\n');
        String line = end < 0 ? whole : whole.substring(0, end);
        return (line.endsWith("\r") ? line.substring(0, line.length() - 1) : line).toCharArray();
    }

    private static byte[] answerOrNull(FileRef file, Loading loading) {
        byte[] answer = loading.readOrNull(file);
        if (answer == null || Staple.isSuccessful(answer)) {
            return answer;
        }
        loading.refuse(file, file + ": it is not an authority's answer (expected: a successful OCSP response in DER)");
        return null;
    }

    private static String unusedWarningOrNull(
            FileRef file, List<X509Certificate> certificates, List<X509Certificate> chain) {
        List<X509Certificate> unused = certificates.stream()
                .filter(each -> !chain.contains(each))
                .distinct()
                .toList();
        return unused.isEmpty()
                ? null
                : file + ": ignoring " + unused.size() + " certificate(s) outside the chain of "
                        + chain.get(0).getSubjectX500Principal() + ", such as "
                        + unused.get(0).getSubjectX500Principal()
                        + "; an intermediate certificate may be missing";
    }
}
