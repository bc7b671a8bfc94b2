package io.millrace.proxy.feature.policy.headers;

import com.google.re2j.Pattern;
import io.millrace.proxy.feature.policy.headers.HeaderEditsConfig.Operation;
import io.millrace.proxy.traffic.policy.Escaping;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestEdit;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.policy.Template;
import io.millrace.proxy.traffic.policy.TextBuffer;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The header edits of a listener or route in one direction. They change the head in place; only regular expressions
 * allocate.
 *
 * <p>Request edits have the last word on the headers that Millrace generates, such as X-Forwarded-For: setting or
 * removing one stops it from being generated. Immutable.
 */
@NullMarked
final class HeaderEdits implements RequestEdit, ResponseFilter {

    private static final Pattern HYPHEN_ALIAS = Pattern.compile("[^A-Za-z0-9-]");

    /** A removal by prefix or expression leaves these alone; the configuration refuses them by name. */
    private static final Set<FieldName> KEPT = EnumSet.of(
            FieldName.HOST,
            FieldName.CONTENT_LENGTH,
            FieldName.EXPECT,
            FieldName.TRAILER,
            FieldName.PROXY_AUTHORIZATION,
            FieldName.PROXY_AUTHENTICATE);

    /**
     * @param kinds the headers that the proxy acts on and that the edit covers
     * @param statuses of the responses that it applies to; null for all
     */
    private record Edit(
            Operation operation,
            HeaderName name,
            boolean prefix,
            List<FieldName> kinds,
            Template value,
            @Nullable BitSet statuses,
            @Nullable Pattern names,
            ValueReplacer replacer) {}

    private final Edit[] edits;
    private final PolicyCounter applied;
    private final boolean needsRecord;
    private final boolean ofListener;
    private final List<HeaderName> passedOn;

    HeaderEdits(HeaderEditsConfig config, PolicyContext context) {
        this.ofListener = context.route() == null;
        this.edits = config.edits().stream()
                .map(each -> edit(each, context.listener()))
                .toArray(Edit[]::new);
        this.passedOn = config.edits().stream()
                .filter(each -> context.route() != null && each.passesOn())
                .map(each -> HeaderName.of(each.name()))
                .toList();
        this.applied = context.scope().counter(config.key(), "applied");
        this.needsRecord = config.edits().stream()
                .flatMap(HeaderEditsConfig.Edit::templates)
                .anyMatch(Template::needsRecord);
    }

    private static Edit edit(HeaderEditsConfig.Edit config, String listener) {
        Pattern names = config.names();
        boolean prefix = names == null && config.name().endsWith("*");
        String name = names != null
                ? "*"
                : prefix ? config.name().substring(0, config.name().length() - 1) : config.name();
        String constant = name.toUpperCase(Locale.ROOT).replace('-', '_');
        List<FieldName> kinds = Arrays.stream(FieldName.values())
                .filter(kind -> names != null
                        ? names.matcher(kind.name().replace('_', '-')).find()
                        : prefix
                                ? kind.name().startsWith(constant)
                                : kind.name().equals(constant))
                .toList();
        BitSet statuses = new BitSet();
        config.statuses().forEach(range -> statuses.set(range.first(), range.last() + 1));
        return new Edit(
                config.operation(),
                HeaderName.of(name),
                prefix,
                kinds,
                Template.of(config.value(), listener, Escaping.NONE),
                statuses.isEmpty() ? null : statuses,
                names,
                new ValueReplacer(HeaderName.of(name), config.replacements(), listener));
    }

    @Override
    public boolean needsRecord() {
        return needsRecord;
    }

    @Override
    public void apply(Request request, Response response) {
        ResponseHead head = response.head();
        boolean edited = false;
        for (Edit edit : edits) {
            BitSet statuses = edit.statuses();
            if (statuses != null && !statuses.get(head.status())) {
                continue;
            }
            edited = true;
            if (edit.operation() == Operation.REPLACE) {
                edit.replacer().apply(request, head);
                continue;
            }
            if (edit.operation() == Operation.REMOVE || edit.operation() == Operation.SET) {
                remove(edit, head);
            }
            if (edit.operation() != Operation.DEFAULT || head.find(edit.name()) < 0) {
                add(edit, request, head);
            }
        }
        if (edited) {
            request.record(applied);
        }
    }

    /** Edits a request that is about to be forwarded. */
    @Override
    public void apply(Request request) {
        editRequest(request);
        request.record(applied);
    }

    @Override
    public List<HeaderName> passedOn() {
        return passedOn;
    }

    @Override
    public void preview(Request request) {
        if (ofListener) {
            editRequest(request);
        }
    }

    private void editRequest(Request request) {
        RequestHead head = request.head();
        for (Edit edit : edits) {
            if (edit.operation() == Operation.REPLACE) {
                edit.replacer().apply(request, head);
                continue;
            }
            if (edit.name().kind() == FieldName.HOST && !edit.prefix()) {
                TextBuffer host = edit.value().render(request);
                head.rewriteHost(host.bytes(), host.length());
                continue;
            }
            if (edit.operation() == Operation.REMOVE || edit.operation() == Operation.SET) {
                remove(edit, head);
                for (int i = 0; i < edit.kinds().size(); i++) {
                    head.suppress(edit.kinds().get(i));
                }
            }
            if (edit.operation() != Operation.DEFAULT || !request.owner().willSend(edit.name())) {
                add(edit, request, head);
            }
        }
    }

    private static void remove(Edit edit, Head head) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (covers(edit, head, field) && !KEPT.contains(head.kind(field))) {
                head.drop(field);
            }
        }
    }

    private static boolean covers(Edit edit, Head head, int field) {
        Pattern names = edit.names();
        if (names == null) {
            return edit.prefix()
                    ? edit.name().isPrefixOf(head, field)
                    : edit.name().matchesAlias(head, field);
        }
        int start = head.nameStart(field);
        String name = new String(head.bytes(), start, head.nameEnd(field) - start, StandardCharsets.ISO_8859_1);
        return names.matcher(name).find()
                || names.matcher(HYPHEN_ALIAS.matcher(name).replaceAll("-")).find();
    }

    /** An empty value, which is also that of a removal, adds nothing. */
    private static void add(Edit edit, Request request, Head head) {
        TextBuffer value = edit.value().render(request);
        if (value.length() > 0) {
            head.add(edit.name(), value.bytes(), 0, value.length());
        }
    }
}
