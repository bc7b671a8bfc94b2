package io.millrace.proxy.compat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The public and protected types and members of a Java library. */
final class LibrarySurface {
    private LibrarySurface() {}

    /** Describes the jar or directory that {@code member} was loaded from. */
    static Surface ofLibraryWith(Class<?> member) {
        Surface surface = new Surface();
        for (JavaClass type : new ClassFileImporter()
                .importUrl(member.getProtectionDomain().getCodeSource().getLocation())) {
            if (!type.getSimpleName().equals("package-info") && isExported(type.reflect())) {
                describe(type.reflect(), shorten(type.getName()), surface);
            }
        }
        return surface;
    }

    static void describe(Class<?> type, String subject, Surface surface) {
        surface.add(subject, type.isInterface() ? "interface" : "class");
        if (!type.isInterface() && !Modifier.isAbstract(type.getModifiers())) {
            surface.add(subject, "concrete");
        }
        boolean extensible = !Modifier.isFinal(type.getModifiers()) && !type.isSealed() && !type.isEnum();
        if (extensible) {
            surface.add(subject, "extensible");
        }
        supertypes(type)
                .filter(parent -> parent != Object.class && isExported(parent))
                .forEach(parent -> surface.add(subject, "is " + shorten(parent.getName())));
        for (Field field : visible(type.getFields(), type.getDeclaredFields())) {
            surface.add(subject, modifiers(field) + name(field.getGenericType()) + " " + field.getName());
        }
        for (Executable constructor : visible(type.getConstructors(), type.getDeclaredConstructors())) {
            surface.add(subject, modifiers(constructor) + "new" + parameters(constructor));
        }
        for (Method method : visible(type.getMethods(), type.getDeclaredMethods())) {
            String signature = name(method.getGenericReturnType()) + " " + method.getName() + parameters(method);
            if (!isInEveryClass(method)) {
                surface.add(subject, modifiers(method) + signature);
            }
            if (extensible && Modifier.isAbstract(method.getModifiers())) {
                surface.require(subject, signature);
            }
        }
    }

    private static boolean isExported(Class<?> type) {
        return isVisible(type.getModifiers())
                && (type.getEnclosingClass() == null || isExported(type.getEnclosingClass()));
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static <M extends Member> List<M> visible(M[] inherited, M[] declared) {
        return Stream.concat(Arrays.stream(inherited), Arrays.stream(declared))
                .filter(member -> isVisible(member.getModifiers()) && !member.isSynthetic())
                .toList();
    }

    /** Methods that come from the JDK, and differ between its versions, or that override those of Object. */
    private static boolean isInEveryClass(Method method) {
        return method.getDeclaringClass().getName().startsWith("java.")
                || Arrays.stream(Object.class.getMethods())
                        .anyMatch(common -> common.getName().equals(method.getName())
                                && Arrays.equals(common.getParameterTypes(), method.getParameterTypes()));
    }

    private static Stream<Class<?>> supertypes(Class<?> type) {
        if (type.getName().startsWith("java.")) {
            return Stream.empty();
        }
        return Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()))
                .flatMap(parent -> Stream.concat(Stream.of(parent), supertypes(parent)));
    }

    private static String modifiers(Member member) {
        int kept = member.getModifiers() & (Modifier.PROTECTED | Modifier.STATIC);
        return kept == 0 ? "" : Modifier.toString(kept) + " ";
    }

    private static String parameters(Executable executable) {
        Type[] thrown = executable.getGenericExceptionTypes();
        return "(" + names(executable.getGenericParameterTypes()) + ")"
                + (thrown.length == 0 ? "" : " throws " + names(thrown));
    }

    private static String names(Type[] types) {
        return Arrays.stream(types).map(LibrarySurface::name).collect(Collectors.joining(", "));
    }

    private static String name(Type type) {
        return shorten(type.getTypeName());
    }

    private static String shorten(String names) {
        return names.replaceAll("io\\.millrace\\.(gtm|healthcheck|sessionsync)\\.|java\\.(lang|util)\\.", "");
    }
}
