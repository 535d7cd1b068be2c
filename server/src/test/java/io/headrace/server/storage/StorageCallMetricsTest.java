/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.server.metrics.Metrics;
import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.ChunkWriter;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StorageCallMetricsTest {
    @TempDir
    Path directory;

    @Test
    void countsCallsByOutcome() throws Exception {
        StorageCallMetrics calls = new StorageCallMetrics();
        try (Metrics metrics = new Metrics();
                ChunkStorage storage = new MeasuredStorage(ChunkStorages.open(directory.toUri()), calls)) {
            metrics.add(calls::addTo);
            assertThat(metrics.text()).doesNotContain("headrace_storage_call");
            ChunkWriter writer = this.<ChunkWriter>await(callback -> storage.create("a/b", Runnable::run, callback));
            assertThat(this.<Long>await(callback -> writer.write(0, Unpooled.wrappedBuffer(new byte[7]), callback)))
                    .isEqualTo(7);
            assertThat(this.<Long>await(writer::seal)).isEqualTo(7);
            assertThatThrownBy(() -> this.<Long>await(callback -> storage.length("a/c", Runnable::run, callback)))
                    .hasMessageContaining("a/c");
            assertThat(metrics.text())
                    .contains(
                            "headrace_storage_calls_total{operation=\"create\",outcome=\"ok\"} 1.0\n",
                            "headrace_storage_calls_total{operation=\"write\",outcome=\"ok\"} 1.0\n",
                            "headrace_storage_calls_total{operation=\"seal\",outcome=\"ok\"} 1.0\n",
                            "headrace_storage_calls_total{operation=\"length\",outcome=\"not_found\"} 1.0\n",
                            "headrace_storage_call_seconds_bucket{operation=\"write\",le=\"+Inf\"} 1\n",
                            "headrace_storage_call_seconds_count{operation=\"length\"} 1\n")
                    .doesNotContain("operation=\"merge\"");
        }
    }

    private <T> T await(Consumer<Callback<T>> operation) throws Exception {
        CompletableFuture<T> result = new CompletableFuture<>();
        operation.accept(Callback.of(result::complete, result::completeExceptionally));
        return result.get(HANG_SECONDS, TimeUnit.SECONDS);
    }
}
