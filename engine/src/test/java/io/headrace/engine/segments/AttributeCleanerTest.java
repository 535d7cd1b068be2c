/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.SegmentCommand.NO_VALUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.wire.AttributeLifetime;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class AttributeCleanerTest {
    private static final String SEGMENT = "s";
    private static final long CONNECTION = 5;
    private static final long DAY = Duration.ofDays(1).toMillis();

    private final SegmentsTestRig rig = new SegmentsTestRig();
    private final Random random = new Random(1);

    @BeforeEach
    void exceedInlineAttributes() {
        rig.create(SEGMENT);
        for (int i = 0; i <= SegmentAttributes.MAX_INLINE; i++) {
            set(randomId());
        }
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void keepsAboutTwoWeeksOfWritersAcrossRestarts() {
        List<UUID> writers = new ArrayList<>();
        for (int day = 0; day < 60; day++) {
            rig.now += DAY;
            for (int i = 0; i < 40; i++) {
                writers.add(append(randomId()));
            }
            truncate();
            if (day % 2 == 0) {
                rig.handOver();
            } else {
                rig.crash();
            }
        }
        assertThat(writers.stream().filter(this::isPresent).count()).isLessThan(18 * 40);
        assertThat(writers.subList(45 * 40, 60 * 40)).allMatch(this::isPresent);
    }

    @Test
    void keepsWriterUntilItsDataIsTruncated() {
        UUID writer = append(randomId());
        cleanAfter(15 * DAY);
        assertThat(isPresent(writer)).isTrue();
        truncate();
        cleanAfter(0);
        assertThat(isPresent(writer)).isFalse();
    }

    @Test
    void expiresRandomWritersOfAnyVersion() {
        List<UUID> writers = new ArrayList<>();
        for (long version = 0; version < 16; version++) {
            writers.add(append(new UUID((random.nextLong() & ~0xF000L) | version << 12, random.nextLong() >>> 1)));
        }
        truncate();
        cleanAfter(15 * DAY);
        assertThat(writers).noneMatch(this::isPresent);
    }

    @Test
    void keepsMirrorAndCommitWriters() {
        List<UUID> kept = List.of(
                append(new UUID(
                        UUID.nameUUIDFromBytes(new byte[1]).getMostSignificantBits(),
                        RoutingKeyHash.attributeId(SEGMENT).getLeastSignificantBits())),
                append(new UUID(0x6865_6164_7261_6365L, random.nextLong())));
        truncate();
        cleanAfter(1000 * DAY);
        assertThat(kept).allMatch(this::isPresent);
    }

    @Test
    void keepsNamedExplicitAndBoundAttributes() {
        UUID bound = append(randomId());
        rig.get(new SegmentCommand.SetupAppend(SEGMENT, bound, CONNECTION + 1));
        List<UUID> kept = List.of(bound, set(randomId()), append(UUID.nameUUIDFromBytes(new byte[1])));
        truncate();
        cleanAfter(1000 * DAY);
        assertThat(kept).allMatch(this::isPresent);
    }

    @Test
    void expiresEphemeralAttributesWithoutTruncation() {
        List<UUID> ids =
                List.of(set(AttributeLifetime.ephemeral(randomId())), append(AttributeLifetime.ephemeral(randomId())));
        cleanAfter(14 * DAY);
        assertThat(ids).allMatch(this::isPresent);
        cleanAfter(1);
        assertThat(ids).noneMatch(this::isPresent);
    }

    @Test
    void letsWritersReconnectAfterLongOutage() {
        UUID writer = append(randomId());
        truncate();
        rig.now += 30 * DAY;
        rig.crash();
        cleanAfter(0);
        assertThat(isPresent(writer)).isTrue();
        cleanAfter(AttributeCleaner.RECONNECT_TIME.toMillis());
        assertThat(isPresent(writer)).isFalse();
    }

    private UUID randomId() {
        return new UUID((random.nextLong() & ~0xF000L) | 0x4000, random.nextLong());
    }

    private UUID append(UUID writer) {
        rig.get(new SegmentCommand.SetupAppend(SEGMENT, writer, CONNECTION));
        rig.get(new SegmentCommand.Append(
                SEGMENT, writer, CONNECTION, 1, 1, SegmentCommand.UNCONDITIONAL, Unpooled.wrappedBuffer(new byte[1])));
        rig.execute(new SegmentCommand.Disconnected(CONNECTION));
        return writer;
    }

    private UUID set(UUID id) {
        rig.get(new SegmentCommand.UpdateAttribute(SEGMENT, id, 1, NO_VALUE));
        return id;
    }

    private void truncate() {
        rig.get(new SegmentCommand.Truncate(SEGMENT, rig.info(SEGMENT).length()));
    }

    /** Adds an attribute whose ID starts a scan. */
    private void cleanAfter(long millis) {
        rig.now += millis;
        set(new UUID(random.nextLong(), 0));
    }

    private boolean isPresent(UUID id) {
        return rig.attribute(SEGMENT, id) != NO_VALUE;
    }
}
