/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;

/** Checks the contents of the packaged distribution. */
final class DistributionIT {
    @Test
    void containsDemoDataWithAttribution() throws IOException {
        Path lib = Path.of(System.getProperty("headrace.distribution"), "lib");
        try (JarFile jar = new JarFile(lib.resolve("headrace-server.jar").toFile())) {
            assertThat(jar.getEntry("wikipedia/wikiticker-2015-09-12-sampled.json.gz"))
                    .isNotNull();
            assertThat(jar.getEntry("wikipedia/NOTICE")).isNotNull();
            assertThat(jar.getManifest().getMainAttributes().getValue("Class-Path"))
                    .doesNotContain("druid");
        }
    }

    /** Maven resolves each module's versions separately, but lib/ contains only the server's dependencies. */
    @Test
    void containsClassPathOfCliJar() throws IOException {
        Path lib = Path.of(System.getProperty("headrace.distribution"), "lib");
        try (JarFile jar = new JarFile(lib.resolve("headrace-cli.jar").toFile())) {
            assertThat(jar.getManifest()
                            .getMainAttributes()
                            .getValue("Class-Path")
                            .split(" "))
                    .noneMatch(name -> name.matches("(bookkeeper|zookeeper|rocksdb|hadoop).*"))
                    .allSatisfy(name -> assertThat(lib.resolve(name)).exists());
        }
    }
}
