/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.flink.FlinkProcessCluster;
import io.headrace.flink.HeadraceSink;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Runs short jobs sequentially, each submitted with the connector jar.
 *
 * <p>Arguments: JobManager host and port, controller, stream, job count.
 */
final class SequentialJobSubmitter {
    private SequentialJobSubmitter() {}

    public static void main(String[] arguments) throws Exception {
        int count = Integer.parseInt(arguments[4]);
        for (int i = 0; i < count; i++) {
            StreamExecutionEnvironment job = StreamExecutionEnvironment.createRemoteEnvironment(
                    arguments[0],
                    Integer.parseInt(arguments[1]),
                    FlinkProcessCluster.connector().toString());
            job.fromData("a", "b")
                    .sinkTo(HeadraceSink.<String>builder().controller(arguments[2]).stream(arguments[3])
                            .serializer(new SimpleStringSchema())
                            .deliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                            .build());
            System.out.println("JOB " + job.execute("job " + i).getJobID());
        }
    }
}
