package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.schema.Extension;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.FeatureSpec;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.ListenerSpec;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The list of features is fixed for a class loader, so this test loads the reader again with a list of its own. */
final class FeatureKeysTest {

    @Test
    void aFeatureAddsKeysToAListenerAndItsTlsSection(@TempDir Path directory) throws Exception {
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(services.resolve(Extensions.Provider.class.getName()), Marks.class.getName());
        List<URL> path = new ArrayList<>(List.of(directory.toUri().toURL()));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        try (var loader = new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            var read = loader.loadClass(Marks.class.getName()).getMethod("read", String.class);

            assertThat(read.invoke(null, "mark: 3, tls: { certificates: a.pem, mark: 4 }"))
                    .isEqualTo("Settings[listener=3, tls=4]");
            assertThat(read.invoke(null, "mark: 10, tls: { certificates: a.pem }"))
                    .asString()
                    .contains("listeners[0].mark");
            assertThat(read.invoke(null, "tls: { acme: on }"))
                    .asString()
                    .contains("unknown key \"acme\"", "missing key \"certificates\"");
        }
    }

    record Settings(int listener, int tls) {}

    /** The only feature in its list. */
    public static final class Marks implements FeatureSpec, Extensions.Provider {
        private static final Key<Integer> MARK = Key.withDefault("mark", Scalars.whole(0, 9), "0", "A digit");

        public static String read(String keys) {
            var result = ConfigReader.read("t.yaml", """
                    listeners: [ { name: web, bind: ":443", protocol: https, pool: app, %s } ]
                    pools: [ { name: app, endpoints: [ "127.0.0.1:80" ] } ]
                    """.formatted(keys));
            return String.valueOf(
                    result instanceof ConfigReader.Valid valid ? valid.config().find(Settings.class) : result);
        }

        @Override
        public List<Extension> extensions() {
            return List.of(this);
        }

        @Override
        public List<Key<?>> keys(Place place) {
            return place == Place.LISTENER || place == Place.TLS ? List.of(MARK) : List.of();
        }

        @Override
        public Record build(Values root, Reading reading) {
            Values listener = root.items(ConfigSpec.LISTENERS).get(0).value();
            return new Settings(listener.of(MARK), listener.of(ListenerSpec.TLS).of(MARK));
        }
    }
}
