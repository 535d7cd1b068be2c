/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import org.junit.jupiter.api.Test;

final class ConnectionOptionsTest {
    @Test
    void inheritsSchemeFromFirstAddress() {
        assertThat(ConnectionOptions.of("tls://a:9090,b:9091, tls://c:9092")
                        .toClientOptions()
                        .controllers())
                .containsExactly(URI.create("tls://a:9090"), URI.create("tls://b:9091"), URI.create("tls://c:9092"));
    }

    @Test
    void rejectsAddressWithoutScheme() {
        assertThatThrownBy(() -> ConnectionOptions.of("a:9090")).hasMessageContaining("tcp://");
    }
}
