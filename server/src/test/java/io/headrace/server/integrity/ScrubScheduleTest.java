/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.integrity;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.server.integrity.ScrubPositions.Cursor;
import io.headrace.server.settings.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScrubScheduleTest {
    private static final String PARTITION = "segments-0";

    @TempDir
    Path directory;

    private static Duration period(Map<String, String> options) {
        return Scrubber.period(Settings.resolve(options, Map.of(), null));
    }

    @Test
    void scrubsS3MonthlyUnlessConfigured() {
        assertThat(period(Map.of())).hasDays(1);
        assertThat(period(Map.of("tier2", "s3://bucket/data"))).hasDays(30);
        assertThat(period(Map.of("tier2", "s3://bucket/data", "scrub-period", "24h")))
                .hasDays(1);
    }

    @Test
    void resumesAfterRestart() throws Exception {
        Files.writeString(directory.resolve("scrub-positions"), "segments-0 1 2 3\nsegments-1 4\n");
        ScrubPositions positions = ScrubPositions.inDirectory(directory);
        assertThat(positions.get("segments-1")).isEqualTo(new Cursor(0, 0, 0));
        positions.put("segments-1", new Cursor(4, 5, 6));
        positions.save(Set.of());

        ScrubPositions restarted = ScrubPositions.inDirectory(directory);
        assertThat(restarted.get(PARTITION)).isEqualTo(new Cursor(1, 2, 3));
        assertThat(restarted.get("segments-1")).isEqualTo(new Cursor(4, 5, 6));
    }

    @Test
    @Tag("long")
    void resumesWherePreviousOwnerStopped() throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory);
                BookKeeperLogStore logs = BookKeeperLogStore.connect(LogOptions.of(ensemble.connectString()))) {
            ScrubPositions first = ScrubPositions.inCluster(logs.scrubPositions());
            ScrubPositions second = ScrubPositions.inCluster(logs.scrubPositions());
            assertThat(first.get(PARTITION)).isEqualTo(new Cursor(0, 0, 0));
            first.put(PARTITION, new Cursor(1, 2, 3));
            first.save(Set.of());

            assertThat(second.get(PARTITION)).isEqualTo(new Cursor(1, 2, 3));
            second.put(PARTITION, new Cursor(0, 0, 3));
            second.save(Set.of(PARTITION));
            assertThat(first.get(PARTITION)).isEqualTo(new Cursor(0, 0, 3));
        }
    }
}
