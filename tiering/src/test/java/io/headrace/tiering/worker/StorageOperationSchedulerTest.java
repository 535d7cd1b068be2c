/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.Callback;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageOptions;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

final class StorageOperationSchedulerTest {
    @Test
    void releasesOperationThatIsDispatchedDuringClose() throws InterruptedException {
        DeadlineTimer timer = DeadlineTimer.create();
        // Start the timer thread now, so that the next new thread is a worker.
        var unused = timer.schedule(() -> {}, 0);
        StorageOperationScheduler scheduler = new StorageOperationScheduler("test", StorageOptions.DEFAULTS, timer);
        Thread closer = new Thread(scheduler::close);
        // Dispatching the first operation creates a worker thread, which invokes childValue on the submitting thread.
        InheritableThreadLocal<Boolean> closeOnDispatch = new InheritableThreadLocal<>() {
            @Override
            protected Boolean childValue(Boolean value) {
                if (closer.getState() == Thread.State.NEW) {
                    closer.start();
                    while (closer.getState() == Thread.State.RUNNABLE) {
                        Thread.onSpinWait();
                    }
                }
                return value;
            }
        };
        CountDownLatch completed = new CountDownLatch(1);
        CountDownLatch released = new CountDownLatch(1);
        closeOnDispatch.set(true);
        try {
            scheduler.submit(new StorageOperation<Done>(
                    "writing",
                    OperationWeight.NONE,
                    Runnable::run,
                    Callback.of(done -> completed.countDown(), failure -> completed.countDown()),
                    () -> Done.DONE,
                    done -> {},
                    released::countDown));
        } finally {
            closeOnDispatch.remove();
        }

        completed.await();
        released.await();
        closer.join();
        assertThat(closer.getState()).isEqualTo(Thread.State.TERMINATED);
    }
}
