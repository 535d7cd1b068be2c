/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.StartException;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.membership.ProcessLayout;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.SettingsException;
import io.headrace.verticles.cluster.ReportedProblem;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Runs all checks in dependency order. */
public final class Doctor {
    private final Settings settings;
    private final Optional<CommandLogin> login;

    /**
     * Creates the checks for a server with the given settings. The server is a cluster node if ZooKeeper is configured.
     *
     * @param login the credentials for a running server, or empty if it does not use TLS
     */
    public Doctor(Settings settings, Optional<CommandLogin> login) {
        this.settings = settings;
        this.login = login;
    }

    /**
     * Runs all applicable checks.
     *
     * @param controller the controller of a running server, or empty to check whether a server could start on this
     *     machine
     */
    public Findings examine(Optional<Endpoint> controller) throws InterruptedException {
        Findings findings = new Findings();
        settings.warnings()
                .forEach(warning -> findings.warning("environment", warning, "correct or unset the variable"));
        Optional<String> zooKeeper = settings.zooKeeper();
        if (controller.isPresent()) {
            ClientChecks.run(controller.get(), login, findings);
        } else {
            MachineChecks.run(settings, findings);
            DirectoryChecks.run(settings.get(Settings.DATA), findings);
            Settings local = settings.get(Settings.MEMBERS).isEmpty() ? settings : checkLayout(findings);
            ListenChecks.run(local, zooKeeper.isPresent(), findings);
            CertificateChecks.run(local, Instant.now(), findings);
        }
        if (zooKeeper.isPresent()) {
            checkCluster(zooKeeper.get(), findings);
            return findings;
        }
        if (controller.isPresent()) {
            ClientChecks.checkHealth(controller.get(), login, findings);
        }
        settings.get(Settings.TIER2).ifPresent(address -> StorageCheck.run(address, Optional.empty(), findings));

        return findings;
    }

    /**
     * Checks the machine and cluster from within a running server. May block for several seconds.
     *
     * @param problems the problems of a standalone server; cluster problems are read from ZooKeeper
     */
    public Findings examineRunningServer(List<ReportedProblem> problems) throws InterruptedException {
        Findings findings = examineProcess(settings);
        DirectoryChecks.run(settings.get(Settings.DATA), findings);
        Optional<String> zooKeeper = settings.zooKeeper();
        if (zooKeeper.isPresent()) {
            checkCluster(zooKeeper.get(), findings);
        } else {
            findings.addReported(problems);
        }
        return findings;
    }

    /** Checks the certificates and the machine or container resources of the server in this process. */
    public static Findings examineProcess(Settings settings) {
        Findings findings = new Findings();
        MachineChecks.run(settings, findings);
        CertificateChecks.run(settings, Instant.now(), findings);
        return findings;
    }

    /** Returns the settings with this machine's address. */
    private Settings checkLayout(Findings findings) {
        try {
            ProcessLayout layout = ProcessLayout.of(settings);
            findings.ok(
                    "roles", layout.roles().stream().map(Settings.Role::text).collect(Collectors.joining(",")));
            return layout.settings();
        } catch (StartException | SettingsException e) {
            findings.problem(
                    "members", String.valueOf(e.getMessage()), "correct the settings, or the server will not start");
            return settings;
        }
    }

    private void checkCluster(String zooKeeper, Findings findings) throws InterruptedException {
        Optional<ProcessCertificate> certificate;
        try {
            certificate = ClusterSecurity.of(settings);
        } catch (StartException e) {
            findings.problem(
                    "certificate",
                    String.valueOf(e.getMessage()),
                    "configure a valid cluster certificate so that other processes can authenticate this one");
            return;
        }
        new ClusterChecks(settings, certificate).run(zooKeeper, findings);
    }
}
