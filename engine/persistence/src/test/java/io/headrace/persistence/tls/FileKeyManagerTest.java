/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.security.GeneratedCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.X509ExtendedKeyManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileKeyManagerTest {
    private static final String KEY_TYPE = "EC";

    @TempDir
    private Path directory;

    private Path createCertificate(String file) throws IOException {
        return GeneratedCertificates.forMachine(directory, file, List.of("127.0.0.1"))
                .certificate();
    }

    private static X509Certificate presentedCertificate(X509ExtendedKeyManager keys) {
        return keys.getCertificateChain(keys.chooseEngineServerAlias(KEY_TYPE, null, null))[0];
    }

    @Test
    void usesReloadedCertificateForNewConnections() throws Exception {
        Path file = createCertificate("one.pem");
        Path next = createCertificate("two.pem");
        X509ExtendedKeyManager keys = new FileKeyManager(file);
        X509Certificate first = presentedCertificate(keys);
        String alias = keys.chooseEngineClientAlias(new String[] {"RSA", KEY_TYPE}, null, null);
        assertThat(keys.chooseEngineServerAlias("RSA", null, null)).isNull();

        Files.move(next, file, StandardCopyOption.REPLACE_EXISTING);
        eventually(() -> !presentedCertificate(keys).equals(first));
        // A handshake in progress continues to use the previous certificate.
        assertThat(keys.getCertificateChain(alias)[0]).isEqualTo(first);
        assertThat(keys.getPrivateKey(alias)).isNotNull();
    }

    @Test
    void keepsCertificateWhenFileIsCorrupt() throws Exception {
        Path file = createCertificate("one.pem");
        X509ExtendedKeyManager keys = new FileKeyManager(file, Duration.ZERO);
        X509Certificate first = presentedCertificate(keys);
        Files.writeString(file, "nothing");
        Files.setLastModifiedTime(file, FileTime.fromMillis(1_000));
        assertThatThrownBy(() -> new FileKeyManager(file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("one.pem");
        assertThat(presentedCertificate(keys)).isEqualTo(first);

        Files.move(createCertificate("two.pem"), file, StandardCopyOption.REPLACE_EXISTING);
        assertThat(presentedCertificate(keys)).isNotEqualTo(first);
    }
}
