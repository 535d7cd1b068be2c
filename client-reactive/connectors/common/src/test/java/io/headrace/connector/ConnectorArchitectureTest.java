/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the sources, because Flink and Spark cannot share a class path. */
final class ConnectorArchitectureTest {
    @ParameterizedTest
    @ValueSource(strings = {"common", "flink", "spark"})
    void usesOnlyTheClientApiAndSpi(String module) throws IOException {
        List<Path> sources;
        try (Stream<Path> files = Files.walk(Path.of("..", module, "src", "main", "java"))) {
            sources = files.filter(Files::isRegularFile).toList();
        }
        assertThat(sources)
                .isNotEmpty()
                .allSatisfy(source -> assertThat(Files.readString(source).contains("io.headrace.client.internal"))
                        .as("%s uses the client's internals", source)
                        .isFalse());
    }
}
