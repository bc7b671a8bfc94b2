package io.millrace.proxy.control.admin;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.Sha256;
import io.millrace.proxy.net.tls.keys.Loading;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tokens by which people and programs show who they are; one a line, behind its name.
 *
 * <p>Threading: immutable. Limits: {@value #MOST} tokens in a file, of {@value #SHORTEST} to {@value #LONGEST} characters. Errors: no message has
 * anything of a token in it.
 */
public final class Tokens {

    private static final int MOST = 100;

    /** As hexadecimal digits, 128 bits. */
    private static final int SHORTEST = 32;

    private static final int LONGEST = 1024;

    private static final Pattern LINE = Pattern.compile("([A-Za-z0-9][A-Za-z0-9._@-]{0,63})[ \\t]+([\\x21-\\x7e]+)");

    private final List<Token> tokens;

    /** Who has a token. */
    record Owner(String name, boolean readOnly) {}

    private record Token(Owner owner, byte[] digest) {}

    private Tokens(List<Token> tokens) {
        this.tokens = List.copyOf(tokens);
    }

    /** The tokens in a text; empty lines and those that begin with # count for nothing. Errors: IllegalArgumentException. */
    static Tokens of(String text, boolean readOnly) {
        List<Token> tokens = new ArrayList<>();
        int number = 0;
        for (String line : text.lines().map(String::strip).toList()) {
            number++;
            if (!line.isEmpty() && line.charAt(0) != '#') {
                tokens.add(token(line, number, readOnly));
            }
        }
        expect(!tokens.isEmpty() && tokens.size() <= MOST, tokens.size() + " tokens (expected: 1 to " + MOST + ")");
        return new Tokens(tokens);
    }

    private static Token token(String line, int number, boolean readOnly) {
        Matcher parts = LINE.matcher(line);
        expect(parts.matches(), "line " + number + " (expected: a name, a space and a token)");
        int length = parts.group(2).length();
        expect(
                length >= SHORTEST && length <= LONGEST,
                "line " + number + ": a token of " + length + " characters (expected: " + SHORTEST + " to " + LONGEST
                        + ", as from: openssl rand -hex 32)");
        return new Token(
                new Owner(parts.group(1), readOnly), Sha256.of(parts.group(2).getBytes(StandardCharsets.UTF_8)));
    }

    private static void expect(boolean fine, String problem) {
        if (!fine) {
            throw new IllegalArgumentException(problem);
        }
    }

    /** The tokens of both files; null if there is no file. Problems go to {@code loading}. */
    public static Tokens loadOrNull(AdminConfig admin, Loading loading) {
        Tokens writers = loadOrNull(admin.tokenFile(), false, loading);
        Tokens readers = loadOrNull(admin.readTokenFile(), true, loading);
        if (writers == null || readers == null) {
            return writers == null ? readers : writers;
        }
        for (Token reader : readers.tokens) {
            Owner writer = writers.ownerOrNull(reader.digest());
            if (writer != null) {
                loading.refuse(
                        admin.readTokenFile(),
                        "%s: the token of %s is also that of %s in %s (expected: each token in one of the files)"
                                .formatted(
                                        admin.readTokenFile(),
                                        reader.owner().name(),
                                        writer.name(),
                                        admin.tokenFile()));
            }
        }
        return new Tokens(
                Stream.concat(writers.tokens.stream(), readers.tokens.stream()).toList());
    }

    private static Tokens loadOrNull(FileRef file, boolean readOnly, Loading loading) {
        byte[] text = file == null ? null : loading.readOrNull(file);
        if (text == null) {
            return null;
        }
        loading.warnOfReaders(file, "tokens");
        try {
            return of(new String(text, StandardCharsets.UTF_8), readOnly);
        } catch (IllegalArgumentException e) {
            loading.refuse(file, file + ": " + e.getMessage());
            return null;
        }
    }

    /** Who has a token; null for nobody. Time: the same for each token, whatever is right about it. */
    Owner ownerOrNull(String token) {
        return ownerOrNull(Sha256.of(token.getBytes(StandardCharsets.UTF_8)));
    }

    private Owner ownerOrNull(byte[] shown) {
        Owner owner = null;
        for (Token each : tokens) {
            if (MessageDigest.isEqual(each.digest(), shown)) {
                owner = each.owner();
            }
        }
        return owner;
    }
}
