/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamName;
import io.headrace.connector.LeaseExpiryWaiter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills a query's driver at two critical points: after tasks prepare their transactions, and just after the commit. */
@Tag("soak")
final class KilledDriverIT extends SparkTest {
    private static final int KILLS = 6;

    @TempDir
    Path directory;

    @Test
    void copiesExactlyOnceInOrder() throws Exception {
        StreamName source = createStream("killed-source", 2);
        StreamName target = createStream("killed-target", 2);
        for (int kill = 0; kill < KILLS; kill++) {
            write(source, kill * 100, (kill + 1) * 100);
            if (kill == KILLS / 2) {
                scale(source, 3);
            }
            if (kill % 2 == 0) {
                killWhenPrepared(source, target);
            } else {
                killWhenCommitted(source, target);
            }
        }
        copyRemaining(source, target);
        assertThat(readByKey(target)).isEqualTo(expectedUpTo(KILLS * 100));
        System.out.println("Skipped duplicate batches: "
                + CopyJob.readLog(directory)
                        .lines()
                        .filter(line -> line.contains("skipping the duplicate batch"))
                        .count());
    }

    @Test
    void recoversAfterMoreThanOneDayOfDowntime() throws Exception {
        StreamName source = createStream("away-source", 2);
        StreamName prepared = createStream("away-prepared", 2);
        StreamName committed = createStream("away-committed", 2);
        write(source, 0, 100);
        killWhenPrepared(source, prepared);
        killWhenCommitted(source, committed);
        // Exceeds both the maximum lifetime of an unprepared transaction and the retention of transaction outcomes.
        Duration downtime = Duration.ofHours(25);
        try {
            SERVER.restartWithClockOffset(downtime);
            LeaseExpiryWaiter.awaitExpiry(CLIENT, prepared, Duration.ofSeconds(10));
            assertThat(CLIENT.transactions(prepared).open().toList().blockingGet())
                    .anyMatch(open -> open.isPrepared() && open.age().compareTo(downtime) > 0);
            for (StreamName target : List.of(prepared, committed)) {
                copyRemaining(source, target);
                assertThat(readByKey(target)).isEqualTo(expectedUpTo(100));
            }
        } finally {
            SERVER.restartWithClockOffset(Duration.ZERO);
        }
    }

    private void killWhenPrepared(StreamName source, StreamName target) throws Exception {
        killWhen(start(source, target, "killed", CopyJob.HANGING), () -> hasPrepared(target));
    }

    private void killWhenCommitted(StreamName source, StreamName target) throws Exception {
        long before = bytes(target);
        killWhen(start(source, target, "killed"), () -> bytes(target) > before);
    }

    private void killWhen(Process driver, BooleanSupplier condition) throws Exception {
        try {
            CopyJob.await(driver, directory, condition);
        } finally {
            driver.destroyForcibly().onExit().join();
        }
    }

    private void copyRemaining(StreamName source, StreamName target) throws Exception {
        Process driver = start(source, target, "all");
        assertThat(driver.waitFor(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(driver.exitValue()).as(CopyJob.readLog(directory)).isZero();
        assertThat(hasPrepared(target)).isFalse();
    }

    private Process start(StreamName source, StreamName target, String until, String... settings) throws IOException {
        List<String> all = new ArrayList<>(List.of(settings));
        all.add("spark.master=local[2]");
        return CopyJob.start(directory, all, SERVER.controller(), source, target, until);
    }
}
