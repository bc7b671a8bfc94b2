package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.LookAlikes;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A line of an {@link AccessFile}: one address or block, with a comment after {@code #} or {@code ;}. A spreadsheet's
 * quotes and empty columns do not count. Other columns are refused, since one may hold the prefix or a range's end.
 */
@NullMarked
final class AddressLine {
    private static final String ONE_ENTRY = "one address or block on each line";
    private static final Pattern CELL = Pattern.compile("\"?([^\\s\",]*+)\"?[\\s,]*+");
    private static final Pattern PREFIX = Pattern.compile("/?[0-9]{1,3}");
    private static final Pattern NGINX_RULE = Pattern.compile("(?:allow|deny)\\s.*");
    private static final Pattern SEPARATOR = Pattern.compile("[\\s,\"'\\[\\]-]+");

    private AddressLine() {}

    /** Null for a line without an entry. Throws {@link IllegalArgumentException} with what was expected. */
    static @Nullable Cidr parse(String line) {
        if (line.indexOf(0) >= 0) {
            throw new IllegalArgumentException("a file saved as UTF-8, not as UTF-16 or in a binary format");
        }
        // This also drops byte order marks, which concatenated files have within.
        String[] fields = LookAlikes.replaced(before('#', line)).split(";", -1);
        String entry = fields[0].strip();
        Matcher cell = CELL.matcher(entry);
        if (!cell.matches()) {
            throw new IllegalArgumentException(expected(entry));
        }
        String block = cell.group(1);
        if (block.isEmpty()) {
            return null;
        }
        if (!isAddress(block)) {
            throw new IllegalArgumentException(expected(block));
        }
        for (int i = 1; i < fields.length; i++) {
            String field = fields[i].replace('"', ' ').strip();
            if (isAddress(field)) {
                throw new IllegalArgumentException(ONE_ENTRY);
            }
            if (!block.contains("/") && PREFIX.matcher(field).matches()) {
                throw new IllegalArgumentException("/ before a prefix length, or # before a comment that is a number");
            }
        }
        return Cidr.parse(block);
    }

    /** What to write in place of a text that is no entry. It does not quote the text. */
    private static String expected(String text) {
        if (NGINX_RULE.matcher(text).matches()) {
            return "the address or block alone, without nginx's allow or deny";
        }
        long addresses = Arrays.stream(SEPARATOR.split(text))
                .filter(AddressLine::isAddress)
                .count();
        if (addresses == 0) {
            return "an IP address or block such as 10.0.0.0/8 or 2001:db8::/32, or # before a title or comment";
        }
        return addresses == 1
                ? "the address or block alone, with # before other columns"
                : ONE_ENTRY + ", and a range as blocks such as 10.0.0.0/24";
    }

    private static boolean isAddress(String text) {
        return IpLiteral.parseOrNull(before('/', text)) != null;
    }

    private static String before(char end, String text) {
        int at = text.indexOf(end);
        return at < 0 ? text : text.substring(0, at);
    }
}
