/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BookieResourcesTest {
    private static final long MIB = 1L << 20;
    private static final long GIB = 1L << 30;

    @Test
    void limitsThreadsByProcessorsAndMemory() {
        assertThat(new BookieResources(2, 8 * GIB, 100 * GIB).threads()).isEqualTo(1);
        assertThat(new BookieResources(32, 8 * GIB, 100 * GIB).threads()).isEqualTo(8);
        assertThat(new BookieResources(32, 384 * MIB, 100 * GIB).threads()).isEqualTo(1);
    }

    @Test
    void limitsWriteCacheByMemoryAndDiskReserve() {
        assertThat(new BookieResources(2, 192 * MIB, 100 * GIB).writeCacheMib()).isEqualTo(32);
        assertThat(new BookieResources(2, 8 * GIB, 100 * GIB).writeCacheMib()).isEqualTo(64);
        assertThat(new BookieResources(2, 8 * GIB, GIB).writeCacheMib()).isEqualTo(16);
        assertThat(new BookieResources(2, 8 * GIB, 64 * MIB).writeCacheMib()).isEqualTo(8);
    }
}
