/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.StreamName;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills executors while a query is writing, with speculative execution enabled. */
@Tag("soak")
final class KilledExecutorsIT extends SparkTest {
    private static final int KILLS = 4;

    @Test
    void copiesExactlyOnceInOrder(@TempDir Path directory) throws Exception {
        StreamName source = createStream("executors-source", 2);
        StreamName target = createStream("executors-target", 2);
        try (SparkCluster cluster = new SparkCluster(directory)) {
            Process driver = CopyJob.start(
                    directory,
                    List.of(
                            "spark.master=" + cluster.master(),
                            "spark.executor.memory=512m",
                            "spark.executor.extraClassPath=" + SparkProcess.classPath(),
                            "spark.executor.extraJavaOptions=-Dlogback.configurationFile="
                                    + System.getProperty("logback.configurationFile", ""),
                            "spark.speculation=true",
                            "spark.speculation.task.duration.threshold=1s",
                            CopyJob.HANGING),
                    SERVER.controller(),
                    source,
                    target,
                    "killed");
            try {
                for (int kill = 0; kill < KILLS; kill++) {
                    long before = bytes(target);
                    int end = (kill + 1) * 100;
                    write(source, kill * 100, end);
                    CopyJob.await(driver, directory, () -> hasPrepared(target) || bytes(target) > before);
                    cluster.killExecutor(kill % 2);
                    CopyJob.await(
                            driver,
                            directory,
                            () -> readByKey(target).equals(expectedUpTo(end)) && !hasPrepared(target));
                }
            } finally {
                driver.destroyForcibly().onExit().join();
            }
        }
    }
}
