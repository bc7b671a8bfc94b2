package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.feature.kubernetes.model.ServiceUrl;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The key {@code kubernetes.ingress.shared-logins}. It lists whole URLs, so that no other port or path of a Service is opened. */
@NullMarked
final class SharedLoginsSpec {

    private static final Key<String> URL = Key.required(
            "url",
            Scalars.text(
                    "a URL without query, such as http://authelia.auth.svc/api/authz/auth-request",
                    1024,
                    "https?://[a-z0-9.:$_-]+/[!-#%->@-~]*",
                    text -> text),
            "The annotation's value, without its query");
    private static final Key<String> SERVICE = Key.optional(
            "service",
            Scalars.text(
                    "a Service such as http://oauth2-proxy.auth.svc:4180",
                    512,
                    "https?://[a-z0-9-]+\\.[a-z0-9-]+\\.svc(?:\\.[a-z0-9.-]*)?(?::[0-9]{1,5})?",
                    text -> text),
            "the one in url",
            "Service that gets the requests");

    static final Key<List<Located<Values>>> KEY = Key.optional(
            "shared-logins",
            ListType.of("URLs with Services", new Section(List.of(URL, SERVICE)), 0, 64),
            "none",
            "URLs of Services that the Ingresses of every namespace may name in the annotation auth-url");

    private SharedLoginsSpec() {}

    static void check(Values ingress, Reading reading) {
        List<Located<Values>> logins = CrossChecks.present(ingress.items(KEY));
        CrossChecks.refuseRepeated("url", CrossChecks.said(logins, URL), ServiceUrl::canonical, reading);
        for (Located<Values> login : logins) {
            String url = login.value().of(URL);
            if (url != null && !login.value().says(SERVICE) && ServiceUrl.of(url) == null) {
                reading.refuse(login.spot(), Section.missing(SERVICE));
            }
        }
    }

    static Map<String, ServiceUrl> build(Values ingress) {
        return ingress.items(KEY).stream()
                .map(Located::value)
                .collect(Collectors.toMap(
                        login -> ServiceUrl.canonical(login.of(URL)),
                        login -> Objects.requireNonNull(ServiceUrl.of(login.of(login.says(SERVICE) ? SERVICE : URL)))));
    }
}
