/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.control.ScalingPolicy;
import io.headrace.codecs.control.ScalingPolicy.ScalingPolicyType;
import io.headrace.codecs.control.StreamConfig;
import org.junit.jupiter.api.Test;

final class StreamConfigConverterTest {
    /** The Pravega client creates such streams, and the server splits their segments in two. */
    @Test
    void treatsScaleFactorOfOneAsTwo() {
        StreamConfig config = StreamConfig.newBuilder()
                .setScalingPolicy(ScalingPolicy.newBuilder()
                        .setScaleType(ScalingPolicyType.BY_RATE_IN_EVENTS_PER_SEC)
                        .setTargetRate(100)
                        .setScaleFactor(1)
                        .setMinNumSegments(3))
                .build();
        assertThat(StreamConfigConverter.fromProto(config).scaling())
                .isEqualTo(new io.headrace.client.ScalingPolicy.ByEventRate(100, 2, 3));
    }
}
