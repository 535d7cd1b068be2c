/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.Certificates;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a bookie that requires client certificates. ZooKeeper runs without TLS, so that every client can discover the
 * bookie.
 */
final class BookieCertificateTest {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();

    @TempDir
    Path folder;

    @Test
    @Timeout(120)
    void onlyThoseWithACertificateOfItsAuthorityWriteToABookie() throws Exception {
        Optional<ProcessCertificate> own = Optional.of(certificate("own"));
        ProcessCertificate foreign = certificate("foreign");
        try (TestZooKeeper zooKeeper = TestZooKeeper.start(folder.resolve("zookeeper"))) {
            BookieOptions options = new BookieOptions(
                    folder.resolve("bookie"),
                    zooKeeper.connectString(),
                    HOST,
                    HOST.getHostAddress(),
                    0,
                    own,
                    BookieOptions.DEFAULT_TIMEOUT);
            BookieMember bookie = BookieMember.start(options, reason -> {});
            try {
                LogOptions anybody = LogOptions.of(zooKeeper.connectString());
                assertThatCode(() -> write(anybody.withCertificate(own))).doesNotThrowAnyException();
                assertRefused(anybody);
                assertRefused(anybody.withCertificate(Optional.of(foreign)));
                // This client trusts the bookie, but its certificate is from a different CA.
                assertRefused(anybody.withCertificate(Optional.of(
                        new ProcessCertificate(foreign.file(), own.orElseThrow().authority()))));
            } finally {
                bookie.close();
            }
        }
    }

    private ProcessCertificate certificate(String name) throws IOException {
        Certificates made = Certificates.ofMachine(
                Files.createDirectory(folder.resolve(name)), "machine.pem", List.of(HOST.getHostAddress()));
        return new ProcessCertificate(made.certificate(), made.authority());
    }

    private static void assertRefused(LogOptions options) {
        assertThatThrownBy(() -> write(options)).isInstanceOf(LogException.class);
    }

    private static void write(LogOptions options) throws InterruptedException {
        try (BookKeeperLogStore logs = BookKeeperLogStore.connect(options)) {
            logs.verifyWritable();
        }
    }
}
