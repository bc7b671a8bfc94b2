package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.manager.SavedTraffic;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The names in the features' upgrade messages, which later releases must go on reading. */
final class FeatureStateFormatTest {

    private static final Path RELEASED = Path.of("src/test/resources/upgrade-state.txt");

    private static final Map<String, String> TYPES = Map.of(
            "links/1", "links.LinkHealth$SavedHealth",
            "capacity/1", "capacity.NodeCapacity$SavedCapacity",
            "drill/1", "drill.DrillUpgrade$LatestDrill");

    private final Set<String> names = new TreeSet<>();

    @Test
    void noReleasedNameIsGone() throws Exception {
        for (Map.Entry<String, String> kind : TYPES.entrySet()) {
            collect(kind.getKey(), Class.forName("io.millrace.proxy.feature." + kind.getValue()), new HashSet<>());
        }
        collect("gtm/1", SavedTraffic.class, new HashSet<>());

        assertThat(names).containsAll(Files.readAllLines(RELEASED));
    }

    /** Adds the path of each component and enum constant. A record that occurs again is left out. */
    private void collect(String path, Type type, Set<Type> seen) {
        if (type instanceof ParameterizedType generic) {
            Stream.of(generic.getActualTypeArguments()).forEach(argument -> collect(path, argument, seen));
        } else if (type instanceof Class<?> plain && plain.isEnum()) {
            Stream.of(plain.getEnumConstants())
                    .forEach(constant -> names.add(path + "=" + ((Enum<?>) constant).name()));
        } else if (type instanceof Class<?> plain && plain.isRecord() && seen.add(plain)) {
            for (RecordComponent component : plain.getRecordComponents()) {
                names.add(path + "." + component.getName());
                collect(path + "." + component.getName(), component.getGenericType(), seen);
            }
        }
    }
}
