/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.security.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.X509ExtendedKeyManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileKeyManagerTest {
    private static final String KIND = "EC";

    @TempDir
    private Path folder;

    private Path make(String file) throws IOException {
        return Certificates.ofMachine(folder, file, List.of("127.0.0.1")).certificate();
    }

    private static X509Certificate shown(X509ExtendedKeyManager keys) {
        return keys.getCertificateChain(keys.chooseEngineServerAlias(KIND, null, null))[0];
    }

    @Test
    void newConnectionsGetTheCertificateThatIsInTheFile() throws Exception {
        Path file = make("one.pem");
        Path next = make("two.pem");
        X509ExtendedKeyManager keys = new FileKeyManager(file);
        X509Certificate first = shown(keys);
        String alias = keys.chooseEngineClientAlias(new String[] {"RSA", KIND}, null, null);
        assertThat(keys.chooseEngineServerAlias("RSA", null, null)).isNull();

        Files.move(next, file, StandardCopyOption.REPLACE_EXISTING);
        eventually(() -> !shown(keys).equals(first));
        // A handshake in progress continues to use the previous certificate.
        assertThat(keys.getCertificateChain(alias)[0]).isEqualTo(first);
        assertThat(keys.getPrivateKey(alias)).isNotNull();
    }

    @Test
    void aDamagedFileChangesNothing() throws Exception {
        Path file = make("one.pem");
        X509ExtendedKeyManager keys = new FileKeyManager(file);
        X509Certificate first = shown(keys);
        Files.writeString(file, "nothing");
        assertThatThrownBy(() -> new FileKeyManager(file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("one.pem");
        assertThat(shown(keys)).isEqualTo(first);
    }
}
