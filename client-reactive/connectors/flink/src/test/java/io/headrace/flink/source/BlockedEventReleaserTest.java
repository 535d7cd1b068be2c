/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.runtime.concurrent.ComponentMainThreadExecutorServiceAdapter;
import org.apache.flink.runtime.operators.coordination.EventReceivingTasks;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator.SubtaskGateway;
import org.apache.flink.runtime.operators.coordination.util.IncompleteFuturesTracker;
import org.apache.flink.runtime.source.event.NoMoreSplitsEvent;
import org.junit.jupiter.api.Test;

/** Uses Flink's own gateway, whose class is not public. */
final class BlockedEventReleaserTest {

    @Test
    void releasesEventThatGatewayHoldsBack() throws ReflectiveOperationException {
        Constructor<?> constructor = Class.forName(EventReceivingTasks.class.getPackageName() + ".SubtaskGatewayImpl")
                .getDeclaredConstructors()[0];
        constructor.setAccessible(true);
        Object subtask = EventReceivingTasks.createForRunningTasks().getAccessForAttempt(0, 0);
        SubtaskGateway gateway = (SubtaskGateway) constructor.newInstance(
                subtask, ComponentMainThreadExecutorServiceAdapter.forMainThread(), new IncompleteFuturesTracker());
        callWithCheckpoint(gateway, "markForCheckpoint");
        callWithCheckpoint(gateway, "tryCloseGateway");
        CompletableFuture<?> sent = gateway.sendEvent(new NoMoreSplitsEvent());
        Runnable release = BlockedEventReleaser.releaseOf(gateway);
        assertThat(sent).isNotDone();

        release.run();

        assertThat(sent).isDone();
    }

    private static void callWithCheckpoint(SubtaskGateway gateway, String name) throws ReflectiveOperationException {
        Method method = gateway.getClass().getDeclaredMethod(name, long.class);
        method.setAccessible(true);
        method.invoke(gateway, 1L);
    }
}
