/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.server.cli.text.CommandException;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how credentials from the command line, the environment and a context are merged. */
final class IdentityTest {
    private static final Identity ADMIN = new Identity("admin", "admin-password", "", "authority.pem");
    private static final Identity ROBOT = new Identity("", "", "robot.pem", "authority.pem");

    @Test
    void ignoresDefaultUserWhenCertificateIsSet() {
        assertThat(new Identity("", "", "robot.pem", "").or(ADMIN)).isEqualTo(ROBOT);
    }

    @Test
    void doesNotInheritCredentialsOfAnotherUser() {
        Identity sensor = new Identity("sensor", "", "", "authority.pem");
        assertThat(new Identity("sensor", "", "", "").or(ADMIN)).isEqualTo(sensor);
        assertThat(new Identity("sensor", "", "", "").or(ROBOT)).isEqualTo(sensor);
    }

    @Test
    void mergesCredentialsFromMultipleSources() {
        Identity name = new Identity("admin", "", "", "");
        Identity password = new Identity("", "admin-password", "", "authority.pem");
        assertThat(name.or(ADMIN)).isEqualTo(ADMIN);
        assertThat(name.or(password)).isEqualTo(ADMIN);
        assertThat(password.or(name)).isEqualTo(ADMIN);
        assertThat(Identity.NONE.or(ROBOT)).isEqualTo(ROBOT);
    }

    @Test
    void failsFastOnMissingCertificate() {
        ClientOptions options = ClientOptions.of(URI.create("tls://127.0.0.1:1"));
        for (Identity identity : List.of(new Identity("", "", "none.pem", ""), new Identity("", "", "", "none.pem"))) {
            assertThatThrownBy(() -> identity.addTo(options))
                    .isInstanceOf(CommandException.class)
                    .hasMessageStartingWith("cannot load certificate none.pem");
        }
    }
}
