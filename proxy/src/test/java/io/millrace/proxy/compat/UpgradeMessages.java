package io.millrace.proxy.compat;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.InflaterInputStream;

/** The JSON messages in which features pass their state to the successor in an upgrade. */
final class UpgradeMessages {
    private UpgradeMessages() {}

    static Map<String, StateMessage<?>> byKind() throws ReflectiveOperationException, IOException {
        Map<String, StateMessage<?>> formats = new HashMap<>();
        for (StateMessage<?> format : Declarations.of(StateMessage.class).values()) {
            formats.put(format.kind().name(), format);
        }
        return formats;
    }

    /** Every kind, member and enum value, including those that no recorded message has. */
    static Surface surface() throws ReflectiveOperationException, IOException {
        Surface surface = new Surface();
        byKind().forEach((kind, format) -> describe(format.type(), kind, new HashSet<>(), surface));
        return surface;
    }

    /** {@code enclosing} has the records on the path, since one may contain itself. */
    private static void describe(Type type, String path, Set<Type> enclosing, Surface surface) {
        surface.add(path);
        if (type instanceof ParameterizedType generic) {
            Stream.of(generic.getActualTypeArguments())
                    .forEach(argument -> describe(argument, path, enclosing, surface));
        } else if (type instanceof Class<?> plain && plain.isEnum()) {
            Stream.of(plain.getEnumConstants()).forEach(value -> surface.add(path, "= " + ((Enum<?>) value).name()));
        } else if (type instanceof Class<?> plain && plain.isRecord() && enclosing.add(plain)) {
            for (RecordComponent component : plain.getRecordComponents()) {
                describe(component.getGenericType(), path + "." + component.getName(), enclosing, surface);
            }
            enclosing.remove(plain);
        }
    }

    /** Writes what the node would send to a successor now, with one line for each message. */
    static void record(AdminNode node, Path directory) throws ReflectiveOperationException, IOException {
        Map<String, StateMessage<?>> formats = byKind();
        Files.createDirectory(directory);
        TransferSink files = message -> {
            if (formats.containsKey(message.kind().name())) {
                Path file = file(directory, message.kind().name());
                Files.writeString(file, json(message) + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            }
        };
        List<UpgradePart> parts = new ArrayList<>(node.node().upgradeParts());
        parts.add(node.admin());
        for (UpgradePart part : parts) {
            part.offer(files);
            part.copy(files);
            part.resume();
        }
        // No part sends this one. The old process does, late in its drain.
        files.send(withoutMembers(formats.get("drain-overtime/1")));
    }

    private static <T> TransferMessage withoutMembers(StateMessage<T> format) throws ReflectiveOperationException {
        Constructor<T> constructor = format.type().getDeclaredConstructor();
        constructor.setAccessible(true);
        return format.of(constructor.newInstance());
    }

    static Path file(Path directory, String kind) {
        return directory.resolve(kind.replace('/', '-') + ".jsonl");
    }

    static String json(TransferMessage message) throws IOException {
        try (InputStream in = new InflaterInputStream(message.body())) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
