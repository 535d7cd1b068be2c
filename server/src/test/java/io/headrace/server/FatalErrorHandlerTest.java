/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.vertx.core.Promise;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FatalErrorHandlerTest {
    @Test
    void distinguishesFailedBusWriteFromDirectSecondCompletion() {
        Promise<Void> promise = Promise.promise();
        promise.complete();
        IOException reset = new IOException("Connection reset");

        assertThat(catchThrowable(() -> promise.complete(null, reset)))
                .matches(FatalErrorHandler::resemblesFailedBusWrite);
        assertThat(List.of(catchThrowable(() -> promise.fail(reset)), catchThrowable(promise::complete)))
                .noneMatch(FatalErrorHandler::resemblesFailedBusWrite);
    }
}
