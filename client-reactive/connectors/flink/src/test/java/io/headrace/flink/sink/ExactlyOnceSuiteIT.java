/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.core.execution.CheckpointingMode;

final class ExactlyOnceSuiteIT extends SinkSuite {

    ExactlyOnceSuiteIT() {
        super(CheckpointingMode.EXACTLY_ONCE, DeliveryGuarantee.EXACTLY_ONCE);
    }
}
