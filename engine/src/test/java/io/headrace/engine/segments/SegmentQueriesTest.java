/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.AttributeLifetime;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SegmentQueriesTest {
    private final SegmentsTestRig rig = new SegmentsTestRig();

    @AfterEach
    void close() {
        rig.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 2_500})
    void listsOnlyAttributesOfProducers(int count) {
        rig.create("s");
        Map<UUID, Long> expected = new HashMap<>();
        for (long i = 0; i < count; i++) {
            UUID id = UUID.nameUUIDFromBytes(Long.toString(i).getBytes(StandardCharsets.UTF_8));
            expected.put(i % 2 == 0 ? id : AttributeLifetime.ephemeral(id), i);
            set(new UUID(0x4000, i), i);
            // Random bits can resemble a version without the variant.
            set(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits() >>> 1), i);
        }
        expected.forEach(this::set);
        rig.handOver();

        Map<UUID, Long> listed = new HashMap<>();
        UUID from = new UUID(0, 0);
        while (from != null) {
            var page = (SegmentReply.Attributes) rig.get(new SegmentCommand.ListProducerAttributes("s", from));
            page.attributes().forEach(attribute -> listed.put(attribute.id(), attribute.value()));
            from = page.next();
        }

        assertThat(listed).isEqualTo(expected);
    }

    private void set(UUID id, long value) {
        rig.get(new SegmentCommand.UpdateAttribute("s", id, value, SegmentCommand.NO_VALUE));
    }
}
