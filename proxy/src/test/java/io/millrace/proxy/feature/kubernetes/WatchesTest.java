package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.api.Watches;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.TestNode;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WatchesTest {

    @Test
    void anIgnoredObjectReturnsOnceThereIsRoom() throws Exception {
        ObjectStore store = TestCluster.storeInUse(2000);
        ObjectKey second = new ObjectKey(ObjectKind.SERVICE, "shop", "b");
        AtomicLong clock = new AtomicLong();

        try (FakeApi api = new FakeApi()) {
            api.apply(service("a"), service("b"));
            try (Watches watches = watches(api, store, clock)) {
                watches.start(Duration.ofSeconds(20));
                assertThat(store.ignored()).containsExactly(second);
                api.delete(service("a"));
                Await.until("the deletion", () -> store.count(ObjectKind.SERVICE) == 0);
                clock.set(Duration.ofMinutes(3).toNanos());
                api.announce("BOOKMARK", Manifests.parse(service("a")));
                Await.until("the second Service", () -> store.get(second) != null);
            }
        }
    }

    @Test
    void anUnusedObjectReturnsAsSoonAsItIsNeeded() throws Exception {
        ObjectStore store = new ObjectStore(2000, "millrace");
        ObjectKey second = new ObjectKey(ObjectKind.SERVICE, "shop", "b");
        try (FakeApi api = new FakeApi();
                Watches watches = watches(api, store, new AtomicLong())) {
            watches.start(Duration.ofSeconds(20));
            api.apply(service("a"), service("b"), service("a", "millrace.io/health-check: /"));
            Await.until("the last change", () -> store.revision(ObjectKind.SERVICE) == 2);
            assertThat(store.get(second)).isNull();

            store.readBy(object -> object.key().equals(second));
            store.need(second);

            assertThat(watches.complete(1)).isTrue();
            assertThat(store.list(ObjectKind.SERVICE, null)).map(ApiObject::key).containsExactly(second);
            assertThat(watches.problem()).isNull();
        }
    }

    @Test
    void aCrdWithOnlyAnOlderVersionIsReportedUntilItIsUpdated() throws Exception {
        try (FakeApi api = new FakeApi();
                Watches watches = watches(api, TestCluster.storeInUse(2000), new AtomicLong())) {
            api.fail(".*/(v1/tlsroutes|grpcroutes)", 404);
            watches.start(Duration.ofSeconds(20));

            assertThat(watches.problem()).isNull();
            assertThat(watches.warnings())
                    .singleElement()
                    .asString()
                    .contains("TLSRoute objects are ignored", "v1alpha2");

            api.fail("", 0);
            Await.until("the new CRD", () -> watches.warnings().findAny().isEmpty());
        }
    }

    private static Watches watches(FakeApi api, ObjectStore store, AtomicLong clock) {
        OutgoingHttp http = new OutgoingHttp();
        http.stopLingering();
        var settings = TestNode.config(1, "kubernetes: { server: '" + api.url() + "' }\n")
                .find(KubernetesConfig.class);
        return new Watches(
                new RegistryClients(http),
                settings.server(),
                store,
                HostRecord.key(settings),
                clock::get,
                () -> {},
                () -> {});
    }
}
