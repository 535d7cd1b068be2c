/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.headrace.engine.codec.WireName;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Pins the identifiers in messages between nodes, on which rolling upgrades depend. */
final class WireNamesTest {
    /** Enough random instances per type to reach every nested type and enum constant. */
    private static final int SAMPLES = 300;

    private final CBORMapper cbor = new CBORMapper();
    private final Set<String> names = new TreeSet<>();

    sealed interface Sample {
        @WireName("OldType")
        record NewType(@WireName("oldComponent") Kind newComponent) implements Sample {}

        enum Kind {
            @WireName("OLD")
            NEW
        }
    }

    @Test
    void renamedElementsKeepTheirIdentifiers() throws IOException {
        CommandFormat<Sample> format = new CommandFormat<>(Sample.class);
        Sample value = new Sample.NewType(Sample.Kind.NEW);
        byte[] bytes = format.write(value);

        assertThat(cbor.readTree(bytes).toString())
                .isEqualTo("{\"@\":\"WireNamesTest$Sample$OldType\",\"oldComponent\":\"OLD\"}");
        assertThat(format.read(bytes, 0, bytes.length)).isEqualTo(value);
    }

    @Test
    void identifiersMatchTheCommittedList() throws IOException {
        for (Class<?> type :
                List.of(SegmentCommand.class, SegmentReply.class, StreamCommand.class, StreamReply.class)) {
            collect(type);
        }
        Path actual = Files.write(Path.of("target/wire-names.txt"), names);

        assertThat(actual)
                .as("keep released identifiers with @WireName; add new ones to the list")
                .hasSameTextualContentAs(Path.of("src/test/resources/wire-names.txt"));
    }

    private <T> void collect(Class<T> type) throws IOException {
        CommandFormat<T> format = new CommandFormat<>(type);
        RandomRecordGenerator random = new RandomRecordGenerator(1);
        for (Class<?> leaf : RandomRecordGenerator.leaves(type)) {
            for (int i = 0; i < SAMPLES; i++) {
                collect(type.getSimpleName(), cbor.readTree(format.write(type.cast(random.generate(leaf)))));
            }
        }
    }

    private void collect(String parent, JsonNode node) {
        String path = node.path("@").asText(parent);
        names.add(path);
        if (node.isObject()) {
            for (Map.Entry<String, JsonNode> field : node.properties()) {
                if (!field.getKey().equals("@")) {
                    // Random map keys are never identifiers.
                    collect(field.getKey().matches("[a-z]\\w*") ? path + "." + field.getKey() : path, field.getValue());
                }
            }
        } else if (node.path(0).asText().contains("$")) {
            collect(node.get(0).asText(), node.get(1)); // an enum that implements a sealed interface
        } else if (node.isArray()) {
            node.forEach(element -> collect(path, element));
        } else if (node.isTextual() && node.asText().matches("[A-Z_]+")) {
            names.add(path + "=" + node.asText());
        }
    }
}
