/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;

/** Tests the shaded jar. The Spark connector has the same shading configuration. */
final class ConnectorJarIT {

    /** A new transitive dependency would otherwise compete with the job's own version. */
    @Test
    void containsOnlyRelocatedClasses() throws IOException {
        try (DirectoryStream<Path> jars =
                        Files.newDirectoryStream(Path.of("target"), "headrace-connector-flink-*[0-9T].jar");
                JarFile jar = new JarFile(jars.iterator().next().toFile())) {
            assertThat(jar.stream().map(JarEntry::getName).filter(name -> name.endsWith(".class")))
                    .isNotEmpty()
                    .filteredOn(name -> !name.startsWith("io/headrace/flink/"))
                    .isEmpty();
        }
    }
}
