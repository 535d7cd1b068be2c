/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.headrace.flink.HeadraceSink;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.common.eventtime.WatermarkGenerator;
import org.apache.flink.api.common.eventtime.WatermarkOutput;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class SinkWatermarkIT {
    private static final long LAST = 2_000;

    @ParameterizedTest
    @EnumSource(names = {"AT_LEAST_ONCE", "EXACTLY_ONCE"})
    void propagatesJobWatermarksToReaders(DeliveryGuarantee guarantee, @TempDir Path directory) throws Exception {
        StreamName stream = StreamName.of("shop/orders");
        try (HeadraceServer server = HeadraceServer.start(directory, "--watermark-period", "1s");
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()))) {
            var scopeCreated =
                    client.administration().createScope(stream.scope()).blockingGet();
            var streamCreated = client.administration()
                    .createStream(stream, StreamConfiguration.fixed(1))
                    .blockingGet();
            assertThat(scopeCreated && streamCreated).isTrue();

            StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1);
            job.enableCheckpointing(500);
            job.fromSequence(1, LAST)
                    .assignTimestampsAndWatermarks(
                            WatermarkStrategy.<Long>forGenerator(context -> new PerEventWatermarkGenerator())
                                    .withTimestampAssigner((number, previous) -> number))
                    .map(String::valueOf)
                    .sinkTo(HeadraceSink.<String>builder().controller(server.controller()).stream(stream.toString())
                            .serializer(new SimpleStringSchema())
                            .deliveryGuarantee(guarantee)
                            .build());
            job.execute();

            assertThat(client.reader(stream, Serializers.utf8())
                            .watermarks()
                            .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                            .blockingFirst()
                            .lower())
                    .isBetween(Instant.ofEpochMilli(1), Instant.ofEpochMilli(LAST));
        }
    }

    private static final class PerEventWatermarkGenerator implements WatermarkGenerator<Long> {
        @Override
        public void onEvent(Long event, long time, WatermarkOutput output) {
            output.emitWatermark(new Watermark(time));
        }

        @Override
        public void onPeriodicEmit(WatermarkOutput output) {
            // Watermarks are emitted per event.
        }
    }
}
