/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks backward compatibility: every public signature in {@code api.txt} must remain unchanged. Additions are
 * allowed. Before a release, update the baseline from {@code target/api.txt}, which this test generates.
 */
final class ApiTest {
    private static final List<String> API_PACKAGES = List.of("io.headrace.client", "io.headrace.client.admin");
    private static final Path PACKAGE = Path.of("io", "headrace", "client");

    @Test
    void preservesPublicApi() throws Exception {
        TreeSet<String> current = new TreeSet<>();
        for (String api : API_PACKAGES) {
            collectPackage(api, current);
        }
        Files.write(Path.of("target", "api.txt"), current);

        assertThat(current).containsAll(baseline());
    }

    private void collectPackage(String api, Set<String> current) throws Exception {
        try (DirectoryStream<Path> classes =
                Files.newDirectoryStream(Path.of("target", "classes", api.replace('.', '/')), "*.class")) {
            for (Path file : classes) {
                String name = file.getFileName().toString().replace(".class", "");
                if (!name.equals("package-info")) {
                    collectSignatures(
                            Class.forName(api + '.' + name, false, getClass().getClassLoader()), current);
                }
            }
        }
    }

    private static List<String> baseline() throws IOException {
        return Files.readAllLines(
                Path.of("src", "test", "resources").resolve(PACKAGE).resolve("api.txt"));
    }

    private static void collectSignatures(Class<?> type, Set<String> signatures) {
        if (!isPublic(type)) {
            return;
        }
        // Only newer JDKs print these modifiers.
        signatures.add(type.toGenericString().replaceFirst(" (non-)?sealed ", " "));
        if (type.getGenericSuperclass() != null) {
            signatures.add(
                    type.getName() + " extends " + type.getGenericSuperclass().getTypeName());
        }
        Arrays.stream(type.getGenericInterfaces())
                .forEach(parent -> signatures.add(type.getName() + " implements " + parent.getTypeName()));
        for (Method method : type.getDeclaredMethods()) {
            if (isPublic(method.getModifiers()) && !method.isSynthetic()) {
                signatures.add(method.toGenericString());
            }
        }
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            if (isPublic(constructor.getModifiers())) {
                signatures.add(constructor.toGenericString());
            }
        }
        for (Field field : type.getDeclaredFields()) {
            if (isPublic(field.getModifiers())) {
                signatures.add(field.toGenericString());
            }
        }
    }

    /** Returns whether the type and all its enclosing types are public. */
    private static boolean isPublic(Class<?> type) {
        Class<?> outer = type.getDeclaringClass();
        return isPublic(type.getModifiers()) && (outer == null || isPublic(outer));
    }

    private static boolean isPublic(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }
}
