package io.millrace.proxy.net.tls.hello;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * The fields of a ClientHello, from the version to the last extension.
 *
 * <p>All lengths must agree to the byte. Values that nobody decides by are passed over, whatever they say.
 *
 * <p>Spec: RFC 8446, sections 4.1.2 and 4.2; RFC 6066, section 3; RFC 7301, section 3.1. Threading: one thread, one message.
 */
final class HelloParser {

    private static final int VERSION_AND_RANDOM_BYTES = 34;
    private static final int MAX_SESSION_ID_BYTES = 32;
    private static final int SERVER_NAME = 0;
    private static final int SUPPORTED_GROUPS = 10;
    private static final int SIGNATURE_ALGORITHMS = 13;
    private static final int PROTOCOLS = 16;
    private static final int SUPPORTED_VERSIONS = 43;
    private static final int HOST_NAME = 0;
    private static final int TLS_1_3 = 0x0304;

    /** Cipher suites of TLS 1.2 with ECDSA, of those that are not broken. */
    private static final Set<Integer> ECDSA_CIPHERS = Set.of(0xc02b, 0xc02c, 0xcca9);

    private final HelloBytes message;
    private final Set<Integer> seen = new HashSet<>();
    private final List<String> protocols = new ArrayList<>();
    private HelloRefusal refusal;
    private String serverName;
    private String sessionId = "";
    private boolean ecdsaCipher;
    private Set<EcCurve> signatures = Set.of();
    private Set<EcCurve> groups = EcCurve.ALL;
    private boolean tls13;

    /** @param start of the fields, behind the message's own header */
    HelloParser(byte[] bytes, int start) {
        message = new HelloBytes(bytes, start, bytes.length);
    }

    /** What the message says, or why it is none. */
    HelloOutcome outcome() {
        parse();
        if (message.malformed()) {
            return HelloRefusal.MALFORMED;
        }
        return refusal != null ? refusal : new ClientHello(serverName, sessionId, protocols, ecdsa());
    }

    /** From TLS 1.3 on a signature is for one curve; before that it is for all, and the groups say which (RFC 8422, section 5.1). */
    private Set<EcCurve> ecdsa() {
        if (tls13) {
            return signatures;
        }
        return ecdsaCipher && !signatures.isEmpty() ? groups : Set.of();
    }

    private void parse() {
        message.skip(VERSION_AND_RANDOM_BYTES);
        sessionId = message.block8().latin1();
        message.require(sessionId.length() <= MAX_SESSION_ID_BYTES);
        HelloBytes ciphers = message.block16().requireSome();
        while (ciphers.remaining() > 0) {
            ecdsaCipher |= ECDSA_CIPHERS.contains(ciphers.int16());
        }
        message.block8().requireSome();
        if (message.remaining() > 0) {
            parseExtensions(message.block16());
            message.requireEnd();
        }
    }

    private void parseExtensions(HelloBytes extensions) {
        while (extensions.remaining() > 0 && refusal == null) {
            int type = extensions.int16();
            HelloBytes data = extensions.block16();
            if (!seen.add(type)) {
                refusal = HelloRefusal.REPEATED_EXTENSION;
            } else if (type == SERVER_NAME) {
                parseNames(data);
            } else if (type == PROTOCOLS) {
                parseProtocols(data);
            } else if (type == SUPPORTED_GROUPS) {
                groups = parseCurves(data, EcCurve::group);
            } else if (type == SIGNATURE_ALGORITHMS) {
                signatures = parseCurves(data, EcCurve::signature);
            } else if (type == SUPPORTED_VERSIONS) {
                tls13 = parseVersions(data);
            }
        }
    }

    private void parseNames(HelloBytes data) {
        HelloBytes names = data.block16().requireSome();
        data.requireEnd();
        names.require(names.int8() == HOST_NAME);
        HelloBytes name = names.block16();
        if (names.malformed()) {
            return;
        }
        String normal = ServerName.normalOrNull(name);
        if (names.remaining() > 0) {
            refusal = HelloRefusal.SEVERAL_NAMES;
        } else if (normal == null) {
            refusal = HelloRefusal.BAD_NAME;
        } else {
            serverName = normal.isEmpty() ? null : normal;
        }
    }

    private void parseProtocols(HelloBytes data) {
        HelloBytes list = data.block16().requireSome();
        data.requireEnd();
        while (list.remaining() > 0) {
            protocols.add(list.block8().requireSome().latin1());
        }
    }

    /** The curves whose {@code number} is in a list. */
    private static Set<EcCurve> parseCurves(HelloBytes data, ToIntFunction<EcCurve> number) {
        HelloBytes list = data.block16().requireSome();
        data.requireEnd();
        Set<EcCurve> found = EnumSet.noneOf(EcCurve.class);
        while (list.remaining() > 0) {
            int said = list.int16();
            for (EcCurve curve : EcCurve.ALL) {
                if (number.applyAsInt(curve) == said) {
                    found.add(curve);
                }
            }
        }
        return found;
    }

    private static boolean parseVersions(HelloBytes data) {
        HelloBytes list = data.block8().requireSome();
        data.requireEnd();
        boolean found = false;
        while (list.remaining() > 0) {
            found |= list.int16() == TLS_1_3;
        }
        return found;
    }
}
