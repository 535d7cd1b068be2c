/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.platform.AtomicFileWriter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ties a ZooKeeper server's ID to the machine that has its address. ZooKeeper trusts the ID that a peer announces, and
 * two processes with one ID can belong to two quorums that do not intersect. All methods block.
 */
final class ZooKeeperIdentityCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperIdentityCheck.class);
    private static final String FILE = "member";

    private ZooKeeperIdentityCheck() {}

    /**
     * Verifies that this machine has the server's election address. ZooKeeper starts voting before it has bound that
     * address.
     *
     * @throws EnsembleException if the address is in use or belongs to another machine
     */
    static void verifyAddress(int id, InetSocketAddress election) {
        String remedy =
                ". If this machine is a clone, correct --member-id or move the address to it after stopping the original";
        if (election.isUnresolved()) {
            throw new EnsembleException("host " + election.getHostString() + " of ZooKeeper server " + id
                    + " cannot be resolved on this machine; check the host name in --members");
        }
        try {
            PortAvailabilityCheck.check("ZooKeeper server " + id, election.getAddress(), election.getPort());
        } catch (EnsembleException e) {
            throw new EnsembleException(e.getMessage() + remedy, e);
        }
    }

    /**
     * Records the member that uses a directory, or compares it with the recorded one.
     *
     * @param member the server's ID and address, or a description of a single server
     * @throws EnsembleException if the directory was used by another member
     */
    static void verifyDirectory(Path directory, String member) throws IOException {
        Path file = directory.resolve(FILE);
        if (Files.notExists(file)) {
            AtomicFileWriter.write(file, (member + "\n").getBytes(StandardCharsets.UTF_8));
        }
        String recorded = Files.readString(file).strip();
        if (!recorded.equals(member)) {
            throw new EnsembleException(
                    "the data in " + directory + " belongs to " + recorded + ", but this is " + member
                            + "; correct --members. If the server has moved and its original is stopped permanently, delete "
                            + file);
        }
    }

    /** Lets the next server with this ID record its own address. The record of another ID stays, so that it is rejected. */
    static void forgetAddress(Path directory, int id) throws IOException {
        Path file = directory.resolve(FILE);
        if (Files.exists(file) && Files.readString(file).startsWith("server " + id + "=")) {
            Files.delete(file);
        }
    }

    /** Returns the reason to stop if the host name of a bound address now resolves only to other addresses. */
    static Optional<String> detectReplacement(InetSocketAddress bound) {
        String host = bound.getHostString();
        try {
            List<InetAddress> current = List.of(InetAddress.getAllByName(host));
            if (!current.contains(bound.getAddress())) {
                return Optional.of("this ZooKeeper server has been replaced: " + host + " now resolves to "
                        + current.get(0).getHostAddress() + " instead of "
                        + bound.getAddress().getHostAddress());
            }
        } catch (UnknownHostException e) {
            // A DNS outage must not stop the ensemble.
            LOG.debug("Failed to resolve {}", host, e);
        }
        return Optional.empty();
    }
}
