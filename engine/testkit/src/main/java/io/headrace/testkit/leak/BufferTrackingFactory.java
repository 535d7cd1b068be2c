/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.leak;

import io.netty.buffer.ByteBuf;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.ResourceLeakDetectorFactory;
import io.netty.util.ResourceLeakTracker;
import java.util.function.Supplier;

/**
 * Replaces Netty's leak detector for buffers. The default detector sees a leak only after garbage collection, and never
 * if the buffer is still reachable. Netty's {@code LeakPresenceDetector} cannot exempt individual buffers.
 */
final class BufferTrackingFactory extends ResourceLeakDetectorFactory {
    private final Supplier<ResourceTracker> currentTracker;

    BufferTrackingFactory(Supplier<ResourceTracker> currentTracker) {
        this.currentTracker = currentTracker;
    }

    @Override
    @SuppressWarnings("deprecation") // the only abstract method
    public <T> ResourceLeakDetector<T> newResourceLeakDetector(Class<T> type, int samplingInterval, long maxActive) {
        if (type != ByteBuf.class) {
            return new ResourceLeakDetector<>(type, samplingInterval);
        }
        return new ResourceLeakDetector<>(type, samplingInterval) {
            @Override
            public ResourceLeakTracker<T> track(T buffer) {
                return trackForcibly(buffer);
            }

            @Override
            public ResourceLeakTracker<T> trackForcibly(T buffer) {
                // Composite buffers start empty.
                long bytes = Math.max(1, ((ByteBuf) buffer).capacity());
                ResourceTracker tracker = currentTracker.get();
                return new Registration<>(tracker, tracker.add("buffer", () -> bytes));
            }
        };
    }

    private record Registration<T>(ResourceTracker tracker, TrackedResource resource)
            implements ResourceLeakTracker<T> {
        @Override
        public void record() {}

        @Override
        public void record(Object hint) {}

        @Override
        public boolean close(T buffer) {
            return tracker.remove(resource);
        }
    }
}
