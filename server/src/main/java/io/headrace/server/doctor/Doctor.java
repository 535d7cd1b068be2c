/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.StartException;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.node.ClusterSecurity;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.net.Endpoint;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Runs all checks, each after those of what it depends on. */
public final class Doctor {
    private final Settings settings;
    private final Optional<CommandLogin> login;

    /**
     * Checks for a server with these settings, a node of a cluster if they name a ZooKeeper.
     *
     * @param login to a server that runs already; empty if it does not encrypt
     */
    public Doctor(Settings settings, Optional<CommandLogin> login) {
        this.settings = settings;
        this.login = login;
    }

    /**
     * Looks at everything.
     *
     * @param controller of a server that runs already; without it, at what a server that is started here needs
     */
    public Findings examine(Optional<Endpoint> controller) throws InterruptedException {
        Findings findings = new Findings();
        settings.complaints().forEach(complaint -> findings.warning("environment", complaint, "correct or unset it"));
        Optional<String> zooKeeper = settings.get(Settings.ZOOKEEPER);
        if (controller.isPresent()) {
            ClientChecks.run(controller.get(), login, findings);
        } else {
            MachineChecks.run(settings, findings);
            DirectoryChecks.run(settings.get(Settings.DATA), findings);
            ListenChecks.run(settings, zooKeeper.isPresent(), findings);
            CertificateChecks.run(settings, Instant.now(), findings);
        }
        if (zooKeeper.isPresent()) {
            cluster(zooKeeper.get(), findings);
            return findings;
        }
        if (controller.isPresent()) {
            ClientChecks.health(controller.get(), login, findings);
        }
        settings.get(Settings.TIER2)
                .filter(address -> !address.equals(Settings.NO_TIER2))
                .ifPresent(address -> StorageCheck.run(address, Optional.empty(), findings));
        return findings;
    }

    /**
     * Checks the machine and the cluster of a running server. Blocks for seconds.
     *
     * @param problems those of a single server; the problems of a cluster are read from ZooKeeper
     */
    public Findings examineFromInside(List<ReportedProblem> problems) throws InterruptedException {
        Findings findings = examineProcess(settings);
        DirectoryChecks.run(settings.get(Settings.DATA), findings);
        Optional<String> zooKeeper = settings.get(Settings.ZOOKEEPER);
        if (zooKeeper.isPresent()) {
            cluster(zooKeeper.get(), findings);
        } else {
            findings.reported(problems);
        }
        return findings;
    }

    /** Checks what this process has got of its machine or container, and its certificates, for a server that runs in it. */
    public static Findings examineProcess(Settings settings) {
        Findings findings = new Findings();
        MachineChecks.run(settings, findings);
        CertificateChecks.run(settings, Instant.now(), findings);
        return findings;
    }

    private void cluster(String zooKeeper, Findings findings) throws InterruptedException {
        Optional<ProcessCertificate> certificate;
        try {
            certificate = ClusterSecurity.of(settings);
        } catch (StartException e) {
            findings.problem("certificate", String.valueOf(e.getMessage()), "no other process would know this one");
            return;
        }
        new ClusterChecks(settings, certificate).run(zooKeeper, findings);
    }
}
