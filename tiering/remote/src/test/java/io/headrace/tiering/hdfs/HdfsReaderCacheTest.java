/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class HdfsReaderCacheTest {
    private final List<String> closed = new CopyOnWriteArrayList<>();

    private Closeable stream(String name) {
        return () -> closed.add(name);
    }

    @Test
    void closesLeastRecentlyUsedReaderAtCapacity() {
        try (var cache = new HdfsReaderCache<Closeable>(2, Duration.ofDays(1))) {
            cache.add("a", stream("a"), 1).close();
            cache.add("b", stream("b"), 1).close();
            Objects.requireNonNull(cache.acquire("a", 1)).close();
            cache.add("c", stream("c"), 1).close();
            assertThat(closed).containsExactly("b");
        }
        assertThat(closed).containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void keepsReplacedReaderOpenUntilItsReadEnds() {
        try (var cache = new HdfsReaderCache<Closeable>(2, Duration.ofDays(1))) {
            var running = cache.add("a", stream("short"), 1);
            assertThat(cache.acquire("a", 2)).isNull();
            cache.add("a", stream("long"), 2).close();
            assertThat(closed).isEmpty();
            running.close();
            assertThat(closed).containsExactly("short");
        }
    }

    @Test
    @Timeout(60)
    void closesReaderAfterItsLifetime() throws InterruptedException {
        CountDownLatch expired = new CountDownLatch(1);
        try (var cache = new HdfsReaderCache<Closeable>(2, Duration.ofMillis(1))) {
            cache.add("a", expired::countDown, 1).close();
            expired.await();
            assertThat(cache.acquire("a", 1)).isNull();
        }
    }
}
