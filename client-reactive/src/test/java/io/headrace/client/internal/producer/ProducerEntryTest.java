/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.internal.producer.ProducerEntry.Session;
import org.junit.jupiter.api.Test;

final class ProducerEntryTest {
    @Test
    void readsSessionOfVersion02AsSerial() {
        assertThat(Session.of(0x7_0000_0005L)).isEqualTo(new Session(3, true, 5, false));
    }

    @Test
    void marksParallelSessionOnlyWhileItIsOpen() {
        Session parallel = new Session(3, true, 5, true);
        assertThat(parallel.toValue()).isEqualTo(0x7_4000_0005L);
        assertThat(Session.of(parallel.toValue())).isEqualTo(parallel);
        assertThat(parallel.nextGeneration().isParallel()).isTrue();
        assertThat(parallel.closed().toValue()).isEqualTo(0x6_0000_0005L);
    }
}
