package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates errorfile, errorfiles, errorloc and http-error into {@code error-pages}. */
@NullMarked
final class ErrorFiles {

    private final HaproxyModel model;

    ErrorFiles(HaproxyModel model) {
        this.model = model;
    }

    /** The section's pages by status. The last line for a status wins. */
    Mapping pages(ProxySection section) {
        Mapping pages = new Mapping();
        for (Directive line : section.matching("errorfiles?|errorloc(30[23])?|http-error")) {
            add(line, pages);
        }
        return pages;
    }

    private void add(Directive line, Mapping pages) {
        String status = line.name().equals("http-error") ? String.valueOf(line.readAfter("status")) : line.arg(0);
        try {
            if (line.name().equals("errorfiles")) {
                List<String> wanted = line.readFrom(1);
                model.section("http-errors", line.arg(0)).children("errorfile").stream()
                        .filter(file -> wanted.isEmpty() || wanted.contains(file.arg(0)))
                        .forEach(file -> add(file, pages));
            } else if (!status.matches("[45][0-9][0-9]")) {
                line.readAll();
                model.out().differs(line, "left out, because only errors have pages");
            } else if (line.name().equals("errorfile")) {
                pages.put(status, file(line, line.arg(1)));
            } else if (line.name().equals("http-error")) {
                pages.put(status, reply(line, line.args(), status));
            } else {
                pages.put(
                        status,
                        text(
                                line.name().endsWith("303") ? "303" : "302",
                                "Cache-Control: no-cache\nLocation: " + line.arg(1) + "\n",
                                ""));
            }
        } catch (Untranslatable e) {
            model.out().refused(line, e.whatToDo());
        }
    }

    /** The page for the arguments of http-error or return; null for Millrace's own. */
    @Nullable
    Object reply(Directive line, List<String> words, String status) {
        StringBuilder headers = new StringBuilder();
        String body = "";
        for (int i = 0; i < words.size(); i += 2) {
            String value = line.arg(i + 1);
            switch (line.arg(i)) {
                case "status" -> {}
                case "content-type" -> headers.append("Content-Type: " + value + "\n");
                case "hdr" -> headers.append(value + ": " + constant(line.arg(++i + 1)) + "\n");
                case "string" -> body = value;
                case "lf-string" -> body = constant(value);
                case "file" -> body = new LocalResponses(model).text(line, value);
                case "lf-file" -> body = constant(new LocalResponses(model).text(line, value));
                case "errorfile" -> {
                    return file(line, value);
                }
                case "default-errorfiles" -> {
                    return null;
                }
                default -> throw Untranslatable.keyword("option", words.get(i));
            }
        }
        return text(status, headers.toString(), body);
    }

    private static String constant(String format) {
        if (format.replace("%%", "").matches("(?s).*%[\\[{A-Za-z].*")) {
            throw new Untranslatable("an error page has no variables; the request's ID is in X-Request-Id");
        }
        return format.replace("%%", "%");
    }

    private static Mapping text(String status, String headers, String body) {
        String text = "HTTP/1.1 " + status + "\n" + headers + "\n" + body;
        LocalResponses.parse(text);
        return Mapping.of("text", text);
    }

    /** Naming a file that is missing here would keep the whole site from starting. */
    private @Nullable String file(Directive line, String name) {
        String text = model.text(line, name);
        if (name.equals("/dev/null") || "".equals(text)) {
            model.out().differs(line, "Millrace sends its own page in place of nothing");
            return null;
        }
        if (text == null) {
            model.out().needsAction(line, "its file is not readable here; to keep the page, name it in error-pages");
            return null;
        }
        LocalResponses.parse(text);
        model.out().differs(line, "Millrace reads the same file, so keep it when you remove HAProxy");
        return HaproxyModel.locate(line, name).toAbsolutePath().toString();
    }
}
