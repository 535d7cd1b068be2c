/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.StartException;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.SettingsException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ListenerConfigTest {

    @Test
    void allowsLoopbackByDefault() {
        assertThat(config(Map.of())).isEqualTo(new ListenerConfig("127.0.0.1", "127.0.0.1", Map.of()));
        assertThat(config(Map.of("host", "127.0.0.7")))
                .isEqualTo(new ListenerConfig("127.0.0.7", "127.0.0.7", Map.of()));
    }

    @Test
    void requiresSecuritySettingForNonLoopbackAddress() {
        assertRejected(Map.of("host", "192.0.2.1"), "--security open");
        assertRejected(Map.of("host", "0.0.0.0", "advertised-host", "example.org"), "--security open");
        assertThat(config(Map.of("host", "192.0.2.1", "security", "open")))
                .isEqualTo(new ListenerConfig("192.0.2.1", "192.0.2.1", Map.of()));
    }

    @Test
    void requiresAdvertisedHostForWildcardAddress() {
        assertRejected(Map.of("host", "0.0.0.0", "security", "open"), "--advertised-host");
        assertThat(config(Map.of("host", "0.0.0.0", "security", "open", "advertised-host", "node1.example.org")))
                .isEqualTo(new ListenerConfig("0.0.0.0", "node1.example.org", Map.of()));
    }

    @Test
    void overridesAdvertisedAddressPerListener() {
        ListenerConfig config = config(Map.of("advertised-host", "a.test", "advertised-store", "[::1]:7000"));
        assertThat(config.of(Settings.ADVERTISED_STORE, 12345)).isEqualTo(new Endpoint("::1", 7000));
        assertThat(config.of(Settings.ADVERTISED_BUS, 5702)).isEqualTo(new Endpoint("a.test", 5702));
        for (String bad : List.of("a.test", "a.test:0", ":7", "a.test:x")) {
            assertThatExceptionOfType(SettingsException.class)
                    .isThrownBy(() -> config(Map.of("advertised-bus", bad)))
                    .withMessageContaining("a host and a port from 1 to 65535");
        }
    }

    /** The certificate need not contain the bind address. */
    @Test
    void usesAdvertisedHostForInternalTlsConnections() {
        ListenerConfig config = config(Map.of("host", "0.0.0.0", "security", "on", "advertised-host", "a.test"));
        assertThat(config.localControllerUri(9090, true)).hasToString("tls://a.test:9090");
        assertThat(config.localControllerUri(9090, false)).hasToString("tcp://127.0.0.1:9090");
    }

    @Test
    void roundTripsAddresses() {
        for (String address : List.of("10.0.0.1:9090", "[::1]:9090")) {
            assertThat(Endpoint.parse(address)).hasToString(address);
        }
        assertThat(new ServerAddresses("a:1", "b:2", "c:3").toJson())
                .isEqualTo("{\"controller\":\"a:1\",\"store\":\"b:2\",\"http\":\"c:3\"}");
    }

    private static ListenerConfig config(Map<String, String> options) {
        return ListenerConfig.of(Settings.resolve(options, Map.of(), null));
    }

    private static void assertRejected(Map<String, String> options, String message) {
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> config(options))
                .withMessageContaining(message);
    }
}
