/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.tiering.LogRanges;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the journal together with a storage that shares its files, under power cuts, kills and I/O errors. */
class WriteOncePowerCutTest {
    private static final String CHUNK = "segments-0/a.rec";
    private static final int MAX_STEPS = 3_000;

    @Test
    @Tag("long")
    void survivesPowerCutAfterEveryFileOperation() throws IOException {
        run(1, 60, 1, 0.02);
    }

    @Test
    @Tag("long")
    void survivesKillsAndErrorsFollowedByPowerCuts() throws IOException {
        run(2, 300, 23, 0.08);
    }

    static LongStream soakSeeds() {
        return LongStream.range(100, 100 + Integer.getInteger("headrace.histories", 12));
    }

    @Tag("soak")
    @ParameterizedTest
    @MethodSource("soakSeeds")
    void survivesManyHistories(long seed) throws IOException {
        run(seed, 300, 1, (int) (seed % 3) * 0.05);
    }

    private static void run(long seed, int minSteps, int cutInterval, double faultRate) throws IOException {
        Set<WriteOnceHistory.Milestone> required = EnumSet.allOf(WriteOnceHistory.Milestone.class);
        // A journal that exceeds its budget copies frames forward, and wants no spares.
        boolean isTight = seed % 4 == 0;
        if (isTight) {
            required.remove(WriteOnceHistory.Milestone.RECYCLING);
        }
        try (WriteOnceHistory history = new WriteOnceHistory(seed, isTight ? 2 : 10, cutInterval)) {
            for (int step = 0;
                    step < minSteps || (step < MAX_STEPS && !history.reached().containsAll(required));
                    step++) {
                history.step(faultRate);
            }
            assertThat(history.reached()).containsAll(required);
            history.finish();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void makesRetriedDeletionDurable(boolean isCopied) throws IOException {
        WriteOnceModel model = new WriteOnceModel();
        model.onDeleted(CHUNK);
        for (int operation = 0; operation < (isCopied ? 6 : 4); operation++) {
            PowerCutDisk disk = WriteOnceProcess.newDisk();
            try (WriteOnceProcess process = new WriteOnceProcess(disk, 10)) {
                writeChunk(process);
                process.erase(isCopied);
                disk.failAfter(operation);
                assertThatThrownBy(() -> process.delete(CHUNK)).hasMessageContaining("Input/output error");
                PowerCutDisk killed = disk.afterKill();
                process.delete(CHUNK);
                model.verify(disk.afterPowerCut(new Random(0), 0));

                try (WriteOnceProcess next = new WriteOnceProcess(killed, 10)) {
                    next.delete(CHUNK);
                    model.verify(killed.afterPowerCut(new Random(0), 0));
                }
            }
        }
    }

    @Test
    void noticesChunkThatGoesMissingAfterPowerCut() throws IOException {
        PowerCutDisk disk = WriteOnceProcess.newDisk();
        try (WriteOnceProcess process = new WriteOnceProcess(disk, 10)) {
            writeChunk(process);
        }
        PowerCutDisk recovered = disk.afterPowerCut(new Random(0), 0);
        recovered.delete(Path.of("/tier2", CHUNK));

        try (WriteOnceProcess process = new WriteOnceProcess(recovered, 10)) {
            process.cleanCompletely();
            assertThat(process.retained().problems().values())
                    .singleElement()
                    .asString()
                    .contains(CHUNK);
        }
    }

    @Test
    void removesOldNamesDurablyBeforeRecyclingFile() throws IOException {
        PowerCutDisk disk = WriteOnceProcess.newDisk();
        try (WriteOnceProcess process = new WriteOnceProcess(disk, 10)) {
            writeChunk(process);
            process.erase(false);
            process.delete(CHUNK);
            process.cleanCompletely();
        }

        Random random = new Random(0);
        for (int cut = 0; cut < 50; cut++) {
            PowerCutDisk recovered = disk.afterPowerCut(random, 0.5);
            assertThat(recovered.list(Path.of(WriteOnceProcess.RETAINED, "files")))
                    .isEmpty();
            assertThat(recovered.list(Path.of(WriteOnceProcess.RETAINED, "trash")))
                    .isEmpty();
        }
    }

    /** Leaves a chunk as the only user of the first journal file. */
    private static void writeChunk(WriteOnceProcess process) {
        byte[] frame = new byte[10_000];
        LogRanges origin = new LogRanges(WriteOnceProcess.logName(0));
        origin.add(1, 0, frame.length);
        process.append(0, frame);
        process.write(process.create(CHUNK), frame, origin);
        process.truncate(0, 2);
    }
}
