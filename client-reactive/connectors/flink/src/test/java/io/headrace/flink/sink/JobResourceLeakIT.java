/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.headrace.flink.FlinkProcessCluster;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that finished jobs leak neither threads nor classes, using a cluster with limited metaspace. */
final class JobResourceLeakIT {
    private static final int JOBS = 20;

    @Test
    @Tag("soak")
    void leaksNoThreadsOrClassesAcrossJobs(@TempDir Path directory) throws Exception {
        StreamName stream = StreamName.of("shop/orders");
        try (HeadraceServer server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")));
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()));
                FlinkProcessCluster flink =
                        FlinkProcessCluster.startWithoutConnector(Files.createDirectory(directory.resolve("flink")))) {
            var unused = client.administration().createScope("shop").blockingGet();
            unused = client.administration()
                    .createStream(stream, StreamConfiguration.fixed(1))
                    .blockingGet();
            flink.submit(SequentialJobSubmitter.class, server.controller(), stream.toString(), "2");
            long before = settledThreads(flink, Long.MAX_VALUE);
            flink.submit(SequentialJobSubmitter.class, server.controller(), stream.toString(), String.valueOf(JOBS));
            // Idle clients stay open for ten seconds.
            assertThat(settledThreads(flink, before + 10)).isLessThan(before + 10);
            assertThat(client.reader(stream, Serializers.utf8())
                            .events()
                            .take(2L * (JOBS + 2))
                            .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                            .count()
                            .blockingGet())
                    .isEqualTo(2L * (JOBS + 2));
            assertThat(flink.readLogs()).doesNotContain("OutOfMemoryError", "NoClassDefFoundError: io/headrace");
        }
    }

    /** Returns the thread count once it drops below the limit, or after one minute. */
    private static long settledThreads(FlinkProcessCluster flink, long limit) {
        return Flowable.interval(1, TimeUnit.SECONDS)
                .map(second -> flink.threads())
                .takeUntil(threads -> threads < limit)
                .take(1, TimeUnit.MINUTES)
                .blockingLast();
    }
}
