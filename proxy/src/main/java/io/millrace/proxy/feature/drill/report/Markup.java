package io.millrace.proxy.feature.drill.report;

import org.jspecify.annotations.NullMarked;

/** Builds HTML from constant templates. Every value that goes into a template is escaped. */
@NullMarked
final class Markup {
    private final StringBuilder out = new StringBuilder();

    /** Appends a template, with a value in place of each {@code %s}. A {@code Double} is a coordinate. */
    Markup add(String template, Object... values) {
        int from = 0;
        for (Object value : values) {
            int at = template.indexOf("%s", from);
            out.append(template, from, at);
            escape(value instanceof Double number ? Units.decimal(number, 1) : String.valueOf(value));
            from = at + 2;
        }
        out.append(template, from, template.length());
        return this;
    }

    Markup style(String constantCss) {
        out.append("<style>").append(constantCss).append("</style>");
        return this;
    }

    private void escape(String text) {
        for (int i = 0; i < text.length(); i++) {
            char each = text.charAt(i);
            switch (each) {
                case '&' -> out.append("&amp;");
                case '<' -> out.append("&lt;");
                case '>' -> out.append("&gt;");
                case '"' -> out.append("&quot;");
                case '\'' -> out.append("&#39;");
                default -> out.append(Character.isISOControl(each) ? ' ' : each);
            }
        }
    }

    @Override
    public String toString() {
        return out.toString();
    }
}
