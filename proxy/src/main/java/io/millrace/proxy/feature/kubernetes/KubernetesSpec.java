package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.spec.RouteSpec;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.discovery.RegistrySpec;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of the section {@code kubernetes}. */
@NullMarked
final class KubernetesSpec {

    private static final int MAX_HOST_BITS = 10;

    private static final Key<String> CLASS = Key.withDefault(
            "class",
            label("a class"),
            "millrace",
            "Name of the IngressClass and GatewayClass to serve. Their controller must be "
                    + KubernetesConfig.CONTROLLER);
    private static final Key<String> NAMESPACE = Key.optional(
            "namespace",
            label("a namespace"),
            "the pod's, else that of publish-service, else default",
            "Namespace of the Lease whose holder writes status");
    private static final Key<ObjectKey> PUBLISH_SERVICE = Key.optional(
            "publish-service",
            reference(ObjectKind.SERVICE),
            "none",
            "Service in front of these nodes. Its addresses go into the status of Ingresses and Gateways");
    private static final Key<List<Located<String>>> LISTENERS = Key.required(
            "listeners",
            ListType.of("names", Scalars.name("a listener"), 1, 16),
            "The http and https listeners that serve Ingresses. They need no routes or certificates of their own");
    private static final Key<ObjectKey> DEFAULT_CERTIFICATE = Key.optional(
            "default-certificate",
            reference(ObjectKind.SECRET),
            "none",
            "Secret with the certificate for hosts that have no other");
    private static final Key<String> AUTH_URL = Key.required(
            "url",
            Scalars.text(
                    "a URL without query, such as https://sso.example.com/oauth2/auth",
                    1024,
                    "https?://[a-z0-9.:$_-]+/[!-#%->@-~]*",
                    text -> text),
            "The annotation's value, without its query");
    private static final Key<String> AUTH_POOL =
            Key.required("pool", Scalars.name("a pool"), "Pool of this file that gets the requests");
    private static final Key<List<Located<Values>>> AUTH_URLS = Key.optional(
            "auth-urls",
            ListType.of("URLs with pools", new Section(List.of(AUTH_URL, AUTH_POOL)), 0, 64),
            "none",
            "Authentication services that every Ingress may name in the annotation auth-url");
    private static final ScalarType<String> HOST_PATTERN = Scalars.text(
            "a name in lower case, *.suffix or *", 253, "\\*|(?:\\*\\.)?[a-z0-9-]+(?:\\.[a-z0-9-]+)*", text -> text);
    private static final Key<String> HOST = Key.required(
            "host",
            HOST_PATTERN,
            "The most specific entry applies. A wildcard covers any number of labels, and * also the rules without a host");
    private static final Key<List<Located<String>>> HOST_NAMESPACES = Key.required(
            "namespaces",
            ListType.of(
                    "names",
                    Scalars.text("a namespace, or * for all", 63, "\\*|" + RegistrySpec.LABEL, text -> text),
                    0,
                    1000),
            "Only their Ingresses may use the host. Among them the longest path wins");
    private static final Key<List<Located<Values>>> HOSTS = Key.optional(
            "hosts",
            ListType.of("hosts with namespaces", new Section(List.of(HOST, HOST_NAMESPACES)), 0, 10_000),
            "none",
            "Hosts that some namespaces own together. On other hosts, the namespace that came first wins");
    private static final Key<Values> INGRESS = Key.optional(
            "ingress",
            new Section(List.of(LISTENERS, DEFAULT_CERTIFICATE, HOSTS, AUTH_URLS, SharedLoginsSpec.KEY)),
            "none",
            "Serve Ingresses");
    private static final Key<List<Located<Cidr>>> ADDRESSES = Key.optional(
            "addresses",
            ListType.of("addresses or blocks", Addresses.block(), 0, 64),
            "none",
            "Local addresses, of which each Gateway gets one. Without them, Gateways use publish-service or gateway-services");
    private static final Key<List<Located<String>>> EXTERNAL_NAMES = Key.optional(
            "external-names",
            ListType.of("names", HOST_PATTERN, 0, 1000),
            "none",
            "Names that Services of the type ExternalName may point to. * allows any name, but only its public addresses");
    private static final Key<Values> POOL_DEFAULTS = Key.section(
            "pool-defaults",
            Fragments.poolKeys(
                    "balance",
                    "timeouts",
                    "limits",
                    "overload",
                    "idle-connections",
                    "retry-budget",
                    "health-check",
                    "ejection",
                    "failover"),
            "Settings of the pools of all Services");
    private static final Key<Values> LISTENER_DEFAULTS = Key.section(
            "listener-defaults",
            ListenerSpec.SECTION.only(Set.of(
                    "max-connections",
                    "access",
                    "timeouts",
                    "limits",
                    "forwarded",
                    "proxy-protocol",
                    "udp",
                    "access-log")),
            "Settings of the listeners that Gateways open");

    static final Key<Values> KEY = Key.optional(
            "kubernetes",
            new Section(List.of(
                    CLASS,
                    RegistrySpec.API_SERVER,
                    RegistrySpec.API_TOKEN_FILE,
                    RegistrySpec.API_CA_FILE,
                    NAMESPACE,
                    PUBLISH_SERVICE,
                    INGRESS,
                    ADDRESSES,
                    EXTERNAL_NAMES,
                    GatewayServicesSpec.KEY,
                    POOL_DEFAULTS,
                    LISTENER_DEFAULTS)),
            "none",
            "Controller for Ingresses and the Gateway API");

    private KubernetesSpec() {}

    private static ScalarType<String> label(String what) {
        return Scalars.text("the name of " + what + " in lower case", 63, RegistrySpec.LABEL, text -> text)
                .expanding(Variables.Scope.ANYWHERE);
    }

    private static ScalarType<ObjectKey> reference(ObjectKind kind) {
        return Scalars.text(
                        "NAMESPACE/NAME of a " + kind.title(),
                        317,
                        RegistrySpec.LABEL + "/[a-z0-9][a-z0-9.-]*",
                        text -> new ObjectKey(
                                kind, text.substring(0, text.indexOf('/')), text.substring(text.indexOf('/') + 1)))
                .expanding(Variables.Scope.ANYWHERE);
    }

    static List<Located<String>> ingressListeners(Values root) {
        Values ingress = root.of(KEY) == null ? null : root.of(KEY).of(INGRESS);
        return ingress == null ? List.of() : CrossChecks.present(ingress.items(LISTENERS));
    }

    private static Map<String, Values> httpListeners(Values root) {
        Map<String, Values> byName = new LinkedHashMap<>();
        for (Located<Values> listener : CrossChecks.present(root.items(ConfigSpec.LISTENERS))) {
            Protocol protocol = listener.value().of(ListenerSpec.PROTOCOL);
            if (listener.value().of(ListenerSpec.NAME) != null && (protocol == null || protocol.speaksHttp())) {
                byName.put(listener.value().of(ListenerSpec.NAME), listener.value());
            }
        }
        return byName;
    }

    static void check(Values root, Reading reading) {
        Values keys = root.of(KEY);
        if (keys == null) {
            return;
        }
        List<Located<Values>> section = List.of(root.located(KEY));
        RegistrySpec.checkApiServer(root.located(KEY), reading);
        if (keys.says(GatewayServicesSpec.KEY) && !keys.says(PUBLISH_SERVICE)) {
            reading.refuse(
                    root.located(KEY).spot(),
                    new Refused("no Service to copy for", "the key publish-service"),
                    "gateway-services");
        }
        Set<String> known = httpListeners(root).keySet();
        for (Located<String> name : ingressListeners(root)) {
            if (!known.contains(name.value())) {
                reading.refuse(
                        name.spot(),
                        known.isEmpty()
                                ? new Refused("unknown listener", "an http or https one in listeners")
                                : Refused.unknown("http or https listener", known),
                        name.value());
            }
        }
        for (Located<Values> ingress : CrossChecks.said(section, INGRESS)) {
            checkAuthUrls(ingress.value(), root, reading);
            List<Located<Values>> hosts = CrossChecks.present(ingress.value().items(HOSTS));
            CrossChecks.refuseRepeated("host", CrossChecks.said(hosts, HOST), host -> host, reading);
        }
        CrossChecks.refuseRepeated("listener", ingressListeners(root), name -> name, reading);
        for (Located<String> name :
                CrossChecks.said(CrossChecks.present(root.items(ConfigSpec.LISTENERS)), ListenerSpec.NAME)) {
            if (name.value().startsWith("gateway.")) {
                reading.refuse(
                        name.spot(),
                        new Refused("reserved name", "one that does not start with \"gateway.\""),
                        name.value());
            }
        }
        for (Located<Cidr> block : CrossChecks.present(keys.items(ADDRESSES))) {
            if (hostBits(block.value()) > MAX_HOST_BITS
                    || block.value().network().isAnyLocalAddress()) {
                reading.refuse(
                        block.spot(),
                        new Refused("unusable block", "at most " + (1 << MAX_HOST_BITS) + " addresses of this machine"),
                        block.value().toString());
            }
        }
        CrossChecks.said(section, POOL_DEFAULTS)
                .forEach(defaults -> Fragments.checkPoolDefaults(defaults, root, reading));
        CrossChecks.said(section, LISTENER_DEFAULTS)
                .forEach(defaults -> Fragments.checkListenerDefaults(defaults, root, reading));
    }

    private static void checkAuthUrls(Values ingress, Values root, Reading reading) {
        SharedLoginsSpec.check(ingress, reading);
        List<Located<Values>> urls = CrossChecks.present(ingress.items(AUTH_URLS));
        CrossChecks.refuseRepeated("url", CrossChecks.said(urls, AUTH_URL), url -> url, reading);
        List<String> pools = CrossChecks.said(CrossChecks.present(root.items(ConfigSpec.POOLS)), PoolSpec.NAME).stream()
                .map(Located::value)
                .toList();
        for (Located<String> pool : CrossChecks.said(urls, AUTH_POOL)) {
            if (!pools.contains(pool.value())) {
                reading.refuse(pool.spot(), new Refused("unknown pool", "one in pools"), pool.value());
            }
        }
    }

    static @Nullable KubernetesConfig build(Values root) {
        Values keys = root.of(KEY);
        if (keys == null) {
            return null;
        }
        ObjectKey published = keys.of(PUBLISH_SERVICE);
        Values ingress = Objects.requireNonNullElse(keys.of(INGRESS), Values.NONE);
        Map<String, PathForm> listeners = new HashMap<>();
        httpListeners(root).forEach((name, listener) -> listeners.put(name, listener.of(RouteSpec.PATH_FORM)));
        listeners
                .keySet()
                .retainAll(ingressListeners(root).stream().map(Located::value).toList());
        Map<String, Long> maxBodies = new HashMap<>();
        httpListeners(root).forEach((name, listener) -> {
            Located<?> limit = listener.at("max-body");
            if (limit != null && limit.value() instanceof Long bytes) {
                maxBodies.put(name, bytes);
            }
        });
        Map<String, String> authPools = new HashMap<>();
        ingress.items(AUTH_URLS)
                .forEach(each ->
                        authPools.put(each.value().of(AUTH_URL), each.value().of(AUTH_POOL)));
        return new KubernetesConfig(
                keys.of(CLASS),
                RegistrySpec.apiServer(keys),
                keys.says(NAMESPACE)
                        ? keys.of(NAMESPACE)
                        : RegistrySpec.namespaceOfPod(keys, published == null ? "default" : published.namespace()),
                published,
                new KubernetesConfig.IngressConfig(
                        listeners,
                        ingress.of(DEFAULT_CERTIFICATE),
                        maxBodies,
                        authPools,
                        SharedLoginsSpec.build(ingress),
                        namespacesByHost(ingress)),
                keys.items(ADDRESSES).stream()
                        .flatMap(block -> hosts(block.value()))
                        .distinct()
                        .toList(),
                keys.items(EXTERNAL_NAMES).stream().map(Located::value).collect(Collectors.toSet()),
                GatewayServicesSpec.build(
                        keys.of(GatewayServicesSpec.KEY),
                        keys.of(LISTENER_DEFAULTS),
                        ingressListeners(root).stream()
                                .map(Located::value)
                                .map(httpListeners(root)::get)
                                .toList()),
                Fragments.Defaults.ofPools(keys.of(POOL_DEFAULTS)),
                Fragments.Defaults.ofListeners(keys.of(LISTENER_DEFAULTS)));
    }

    private static Map<String, Set<String>> namespacesByHost(Values ingress) {
        return ingress.items(HOSTS).stream()
                .map(Located::value)
                .collect(Collectors.toMap(
                        entry -> entry.of(HOST),
                        entry -> entry.items(HOST_NAMESPACES).stream()
                                .map(Located::value)
                                .collect(Collectors.toSet())));
    }

    private static int hostBits(Cidr block) {
        return block.network().getAddress().length * Byte.SIZE - block.prefixBits();
    }

    /** Of more than two addresses, the first and the last are left out, as in a subnet. */
    private static Stream<InetAddress> hosts(Cidr block) {
        int size = 1 << hostBits(block);
        return (size > 2 ? IntStream.range(1, size - 1) : IntStream.range(0, size)).mapToObj(host -> {
            ByteBuffer bytes = ByteBuffer.wrap(block.network().getAddress());
            int last = bytes.capacity() - Integer.BYTES;
            return IpLiteral.ofBytes(
                    bytes.putInt(last, bytes.getInt(last) | host).array());
        });
    }
}
