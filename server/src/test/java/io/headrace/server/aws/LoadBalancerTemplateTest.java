/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.verticles.gateway.GatewayVerticle;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class LoadBalancerTemplateTest {
    private static final Path CLUSTER = Path.of("../docker/aws/headrace.yaml");

    @Test
    void closesIdleConnectionsBeforeGatewayDoes() {
        assertThat(CLUSTER)
                .content()
                .contains(
                        "idle_timeout.timeout_seconds, Value: \"" + (GatewayVerticle.IDLE_TIMEOUT_SECONDS - 10) + "\"");
    }

    @Test
    void forwardsToAddedMachines() {
        assertThat(CLUSTER).content().containsPattern("!Ref Gateways, Export: .*-gateways");
        assertThat(CLUSTER.resolveSibling("machine.yaml"))
                .content()
                .containsPattern("TargetGroupARNs: .*ImportValue.*-gateways");
    }
}
