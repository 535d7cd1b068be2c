/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Frame;
import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.GeneratedCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a bookie that requires client certificates. ZooKeeper runs without TLS, so that every client can discover the
 * bookie.
 */
@Tag("long")
final class BookieCertificateTest {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();

    @TempDir
    Path directory;

    @Test
    void acceptsWritesOnlyWithCertificateFromSameCa() throws Exception {
        Optional<ProcessCertificate> trusted = Optional.of(certificate("own"));
        ProcessCertificate untrusted = certificate("foreign");
        try (TestZooKeeper zooKeeper = TestZooKeeper.start(directory.resolve("zookeeper"))) {
            BookieOptions options = new BookieOptions(
                    directory.resolve("bookie"),
                    zooKeeper.connectString(),
                    HOST,
                    HOST.getHostAddress(),
                    0,
                    trusted,
                    BookieOptions.DEFAULT_TIMEOUT,
                    Optional.empty());
            BookieMember bookie = BookieMember.start(options, reason -> {});
            try {
                LogOptions plaintext = LogOptions.of(zooKeeper.connectString());
                assertThatCode(() -> write(plaintext.withCertificate(trusted))).doesNotThrowAnyException();
                assertRejected(plaintext);
                assertRejected(plaintext.withCertificate(Optional.of(untrusted)));
                // This client trusts the bookie, but its certificate is from a different CA.
                assertRejected(plaintext.withCertificate(Optional.of(new ProcessCertificate(
                        untrusted.file(), trusted.orElseThrow().caFile()))));
            } finally {
                bookie.close();
            }
        }
    }

    private ProcessCertificate certificate(String name) throws IOException {
        GeneratedCertificates generated = GeneratedCertificates.forMachine(
                Files.createDirectory(directory.resolve(name)), "machine.pem", List.of(HOST.getHostAddress()));
        return new ProcessCertificate(generated.certificate(), generated.ca());
    }

    private static void assertRejected(LogOptions options) {
        assertThatThrownBy(() -> write(options)).isInstanceOf(LogException.class);
    }

    private static void write(LogOptions options) throws InterruptedException {
        try (BookKeeperLogStore logs = BookKeeperLogStore.connect(options);
                TestLog frames = new TestLog("large", Frame.MAX_BYTES)) {
            logs.verifyWritable();
            frames.append(frames.open(logs), 3);
            frames.read(frames.open(logs), 1, 3);
        }
    }
}
