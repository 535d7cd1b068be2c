/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import io.headrace.pem.Pem;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.AccessControl;
import io.headrace.security.GeneratedCertificates;
import io.headrace.server.StartException;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Manages the security material that cluster processes share: the CA for mutual TLS, the user accounts, and the token
 * signing keys. All files are generated in one directory and distributed to the machines from there.
 */
public final class ClusterSecurity {
    private ClusterSecurity() {}

    /**
     * Creates the CA, the administrator account, the signing keys and a machine certificate, unless they already exist.
     *
     * @param hosts the machine's host names and addresses; the first determines the file name
     * @return the file for {@link Settings#CLUSTER_CERTIFICATE}
     * @throws IOException if a file cannot be created
     */
    public static Path prepare(Path directory, List<String> hosts) throws IOException {
        Files.createDirectories(directory);
        ServerSecurity.createAdministrator(directory.resolve(ServerSecurity.ACCOUNTS), directory);
        Path keys = directory.resolve(ServerSecurity.SIGNING_KEYS);
        if (!Files.exists(keys)) {
            AccessControl.rotate(keys);
        }
        List<String> names = new ArrayList<>(ServerSecurity.LOOPBACK_NAMES);
        hosts.stream().filter(host -> !names.contains(host)).forEach(names::add);
        String file = hosts.get(0).replace(':', '-') + ".pem";
        return GeneratedCertificates.forMachine(directory, file, names).certificate();
    }

    /**
     * Loads the certificate of a ZooKeeper server, bookie or node.
     *
     * @return empty if security is off
     * @throws StartException if security is on without a certificate, or a certificate is set while security is off
     */
    public static Optional<ProcessCertificate> ofServer(Settings settings) {
        boolean securityEnabled = settings.get(Settings.SECURITY).isSecured();
        String option = "--" + Settings.CLUSTER_CERTIFICATE.name();
        if (securityEnabled && settings.get(Settings.CLUSTER_CERTIFICATE).isEmpty()) {
            String mode = settings.get(Settings.SECURITY).name().toLowerCase(Locale.ROOT);
            throw new StartException("in a cluster, --security " + mode + " requires " + option
                    + " for mutual authentication: create a certificate with headrace cluster certificate HOST");
        }
        if (!securityEnabled && settings.get(Settings.CLUSTER_CERTIFICATE).isPresent()) {
            throw new StartException(option + " requires --security on, tls or proxy");
        }
        return of(settings);
    }

    /**
     * Loads the certificate of an administrative tool, if configured, and uses it for all subsequent ZooKeeper
     * connections of this process.
     *
     * @throws StartException if the certificate is unreadable or invalid
     */
    public static Optional<ProcessCertificate> of(Settings settings) {
        Optional<ProcessCertificate> certificate = settings.get(Settings.CLUSTER_CERTIFICATE)
                .map(file -> new ProcessCertificate(
                        file,
                        settings.get(Settings.CLUSTER_TRUST)
                                .orElse(file.resolveSibling(GeneratedCertificates.CA_FILE))));
        certificate.ifPresent(cert -> {
            check(cert);
            cert.enableForZooKeeperClients();
        });
        return certificate;
    }

    private static void check(ProcessCertificate cert) {
        for (Path path : List.of(cert.file(), cert.caFile())) {
            if (!Files.isReadable(path)) {
                throw new StartException(path + " does not exist or is not readable: check --"
                        + Settings.CLUSTER_CERTIFICATE.name() + " and --" + Settings.CLUSTER_TRUST.name());
            }
        }
        try {
            byte[] file = Files.readAllBytes(cert.file());
            Pem.verifyKeyPair(file, file);
        } catch (IOException e) {
            throw new StartException(cert.file() + " cannot be used: " + IoErrorMessages.describe(e), e);
        }
    }
}
