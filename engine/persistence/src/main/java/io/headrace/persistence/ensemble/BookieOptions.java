/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.tls.ProcessCertificate;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * What a {@link BookieMember} is told.
 *
 * @param directory where it keeps everything; created if absent. May be moved while the bookie is down
 * @param zooKeeper servers of the cluster's ZooKeeper ensemble, as {@code host:port,host:port}
 * @param host address that it listens on
 * @param advertised name or address that clients are told; here it must resolve to {@code host}, unless that stands for
 *     all addresses
 * @param port for clients; 0 picks a free one
 * @param certificate of the bookie, which then answers encrypted, and only those who have one, too
 * @param timeout the ZooKeeper session timeout, and the delay after its expiry until a bookie's ledgers are re-replicated; at least a second
 */
public record BookieOptions(
        Path directory,
        String zooKeeper,
        InetAddress host,
        String advertised,
        int port,
        Optional<ProcessCertificate> certificate,
        Duration timeout) {
    /** Long enough for a restart. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    public BookieOptions {
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException("the port must be between 0 and 65535, but is " + port);
        }
    }

    /** A bookie that answers everybody. */
    public BookieOptions(Path directory, String zooKeeper, InetAddress host, String advertised, int port) {
        this(directory, zooKeeper, host, advertised, port, Optional.empty(), DEFAULT_TIMEOUT);
    }

    /** The directory of the journal. */
    Path journal() {
        return directory.resolve("journal");
    }

    /** The directory of entry logs and their index. */
    Path ledgers() {
        return directory.resolve("ledgers");
    }
}
