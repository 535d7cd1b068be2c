/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.settings.Settings;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PlainArgumentsTest {
    private static @Nullable PlainArguments of(String... arguments) {
        return PlainArguments.of(List.of(arguments), Settings.ALL);
    }

    @Test
    void parsesSettingValues() {
        assertThat(of()).isEqualTo(new PlainArguments(Map.of(), null));
        assertThat(of("--store-port", "1", "--config", "here.properties", "--data", "a b"))
                .isEqualTo(new PlainArguments(Map.of("store-port", "1", "data", "a b"), Path.of("here.properties")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--help",
                "--store-port",
                "--store-port=1",
                "--store-prot 1",
                "--store-port 1 --store-port 2",
                "--store-port --data",
                "--data @file",
                "--data \"quoted\"",
                "standalone 1",
            })
    void returnsNullForArgumentsThatRequirePicocli(String arguments) {
        assertThat(of(arguments.split(" "))).isNull();
    }
}
