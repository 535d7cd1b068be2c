/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.leak;

import io.headrace.codecs.flow.LeakHooks;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ResourceLeakDetectorFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Fails a test class that leaves a buffer unreleased or a budget in use. See the package description. */
public final class LeakCheckExtension implements BeforeAllCallback, BeforeEachCallback, AfterAllCallback {
    /** Only a failing check waits this long. */
    private static final Duration TIMEOUT = Duration.ofSeconds(Long.getLong("headrace.leaks.seconds", 60));

    private static final long POLL_MILLIS = 10;

    private static volatile ResourceTracker current = new ResourceTracker(false);

    static {
        ResourceLeakDetectorFactory.setResourceLeakDetectorFactory(new BufferTrackingFactory(() -> current));
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        if (isTopLevel(context)) {
            startTracking(!context.getRequiredTestClass().isAnnotationPresent(LeavesBudgetsInUse.class));
        }
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        current.setTest(context.getRequiredTestMethod().getName());
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
        if (isTopLevel(context)) {
            assertNoLeaks(TIMEOUT);
        }
    }

    private static boolean isTopLevel(ExtensionContext context) {
        return context.getParent().flatMap(ExtensionContext::getTestClass).isEmpty();
    }

    private static void startTracking(boolean tracksBudgets) {
        current = new ResourceTracker(tracksBudgets);
        LeakHooks.setListener(current);
        ByteBuf probe = PooledByteBufAllocator.DEFAULT.directBuffer(1);
        boolean isTracked = !current.leaks().isEmpty();
        probe.release();
        if (!isTracked) {
            throw new IllegalStateException(
                    "cannot track buffers, because Netty was initialized first: do not use buffers during test discovery");
        }
    }

    /**
     * Waits until all buffers and budgets that the current test class has created are released.
     *
     * @throws AssertionError after the timeout, with the origin of each leak
     */
    public static void assertNoLeaks(Duration timeout) throws InterruptedException {
        long start = System.nanoTime();
        for (List<TrackedResource> leaks = current.leaks(); !leaks.isEmpty(); leaks = current.leaks()) {
            if (System.nanoTime() - start >= timeout.toNanos()) {
                throw new AssertionError(describe(leaks), current.stopFailure());
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private static String describe(List<TrackedResource> leaks) {
        return leaks.stream().collect(Collectors.groupingBy(TrackedResource::origin)).entrySet().stream()
                .map(group -> group.getValue().size() + " leaked, such as a "
                        + group.getValue().get(0) + "\n" + group.getKey())
                .collect(Collectors.joining("\n", "buffers or budgets were not released:\n", ""));
    }
}
