package io.millrace.proxy.compat;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds the constants with which the main code declares report topics, record kinds and upgrade messages. */
final class Declarations {

    private static final Path CLASSES = Path.of("target/classes");

    private Declarations() {}

    /** The static fields of one type, by {@code Class.FIELD} with the full name of the class. */
    static <T> Map<String, T> of(Class<T> type) throws IOException, ReflectiveOperationException {
        Map<String, T> found = new TreeMap<>();
        for (String user : classesThatName(type)) {
            for (Field field : Class.forName(user, false, type.getClassLoader()).getDeclaredFields()) {
                if (field.getType() == type && Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    found.put(user + "." + field.getName(), type.cast(field.get(null)));
                }
            }
        }
        return found;
    }

    private static List<String> classesThatName(Class<?> type) throws IOException {
        List<String> names = new ArrayList<>();
        try (Stream<Path> files = Files.walk(CLASSES)) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".class")).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(type.descriptorString())) {
                    names.add(CLASSES.relativize(file)
                            .toString()
                            .replace(".class", "")
                            .replace('/', '.'));
                }
            }
        }
        return names;
    }
}
