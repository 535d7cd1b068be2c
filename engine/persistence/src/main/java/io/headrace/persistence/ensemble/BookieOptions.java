/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.tls.ProcessCertificate;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Settings for a {@link BookieMember}.
 *
 * @param directory the data directory, created if absent; may be moved while the bookie is stopped
 * @param zooKeeper the ZooKeeper connect string, as {@code host:port,host:port}
 * @param host the bind address
 * @param advertised the host name or address advertised to clients; must resolve locally to {@code host}, unless that
 *     is the wildcard address
 * @param port the client port, or 0 for an ephemeral port
 * @param certificate the bookie's certificate; if present, mutual TLS is required
 * @param timeout the ZooKeeper session timeout, also used as the delay between session expiry and re-replication of a
 *     bookie's ledgers; at least one second
 * @param zone the failure domain, as {@code zone} or {@code region/zone}
 */
public record BookieOptions(
        Path directory,
        String zooKeeper,
        InetAddress host,
        String advertised,
        int port,
        Optional<ProcessCertificate> certificate,
        Duration timeout,
        Optional<String> zone) {
    /** The default timeout, long enough to cover a bookie restart. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    public BookieOptions {
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException("port must be between 0 and 65535, got " + port);
        }
    }

    /** Creates options for a bookie without TLS or client authentication. */
    public BookieOptions(Path directory, String zooKeeper, InetAddress host, String advertised, int port) {
        this(directory, zooKeeper, host, advertised, port, Optional.empty(), DEFAULT_TIMEOUT, Optional.empty());
    }

    /** Returns the journal directory. */
    Path journal() {
        return directory.resolve("journal");
    }

    /** Returns the directory for entry logs and their index. */
    Path ledgers() {
        return directory.resolve("ledgers");
    }
}
