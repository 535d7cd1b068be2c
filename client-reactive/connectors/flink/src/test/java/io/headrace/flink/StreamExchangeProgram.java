/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Used by the tests in {@code spark-jobs}. Writes a file's {@code key:number} lines to a stream exactly once, then
 * reads each of the other streams into a file named after the stream. Arguments: controller, scope, file, stream to
 * write or {@code -}, streams to read.
 */
final class StreamExchangeProgram {
    private StreamExchangeProgram() {}

    public static void main(String[] arguments) throws Exception {
        String scope = arguments[1];
        List<String> events = Files.readAllLines(Path.of(arguments[2]));
        StreamExecutionEnvironment env = StreamExecutionEnvironment.createLocalEnvironment(1);
        if (!arguments[3].equals("-")) {
            env.enableCheckpointing(200);
            env.fromData(events)
                    .sinkTo(HeadraceSink.<String>builder().controller(arguments[0]).stream(scope + "/" + arguments[3])
                            .serializer(new SimpleStringSchema())
                            .routingKey(event -> event.substring(0, event.indexOf(':')))
                            .deliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                            .build());
            env.execute();
        }
        for (String stream : List.of(arguments).subList(4, arguments.length)) {
            HeadraceSource<String> source = HeadraceSource.<String>builder()
                    .controller(arguments[0])
                    .streams(scope + "/" + stream)
                    .boundedBy(StoppingPosition.latest())
                    .deserializer(new SimpleStringSchema())
                    .build();
            Files.write(
                    Path.of(stream),
                    env.fromSource(source, WatermarkStrategy.noWatermarks(), stream)
                            .executeAndCollect(2 * events.size()));
        }
    }
}
