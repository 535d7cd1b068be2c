/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.server.cli.text.CommandException;
import io.headrace.server.rebuild.StorageInspector;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The task of the maintenance instance. It never changes a machine or the data in long-term storage. */
public final class StackPreparer {

    private final InstanceLayout layout;
    private final ProgramRunner programs;
    private final Function<Settings, DeploymentProbe> probes;
    private final PrintStream out;
    private final StackParameters stack;
    private final AwsCli aws;
    private final StackSecrets secrets;
    private final ConfigurationFileStore files;
    private final ParameterValidator validator;

    /**
     * Creates the task for the stack that launched this instance.
     *
     * @throws IOException if the stack's parameters cannot be read
     */
    public StackPreparer(PrintStream out) throws IOException {
        this(new InstanceLayout(Path.of("/")), ProgramRunner::spawn, LiveDeploymentProbe::new, out);
    }

    StackPreparer(
            InstanceLayout layout, ProgramRunner programs, Function<Settings, DeploymentProbe> probes, PrintStream out)
            throws IOException {
        this.layout = layout;
        this.programs = programs;
        this.probes = probes;
        this.out = out;
        this.stack = layout.readParameters();
        this.aws = new AwsCli(programs);
        this.secrets = new StackSecrets(aws, stack.prefix());
        this.files = new ConfigurationFileStore(stack, layout, programs);
        this.validator = new ParameterValidator(stack);
    }

    /**
     * Prepares the creation or update that is in progress. At any other time, renews the certificate.
     *
     * @throws CommandException if the stack operation must not continue
     * @throws IOException if an AWS request or a local program fails
     */
    public void run() throws IOException, InterruptedException {
        StackStatus status = StackStatus.read(aws, stack.stack());
        Optional<StackParameters> accepted = stack.readAccepted(aws);
        if (status.isCreating() && accepted.isEmpty()) {
            prepareCreation();
        } else if (status.isUpdating()) {
            prepareUpdate(
                    accepted.orElseThrow(
                            () -> CommandException.failed(
                                    "the stack was not created from this template: delete it, and restore a new stack from its bucket and snapshots")),
                    status.isForced());
        } else {
            secrets.renewCertificate(stack, layout);
            out.println("renewed the certificate");
            return;
        }
        files.store();
        programs.run(
                "aws",
                "s3api",
                "put-object",
                "--bucket",
                stack.get("Bucket"),
                "--key",
                "releases/" + stack.get("ReleaseSha256") + ".tar.gz",
                "--body",
                layout.releaseArchive().toString());
        out.println("the parameters are valid");
    }

    private void prepareCreation() throws IOException, InterruptedException {
        validator.checkNetwork(aws);
        secrets.create(stack, layout);
        Settings settings = checkSettings();
        if (stack.isCluster()) {
            validator.checkQuorums(settings, StackParameters.MACHINES.size());
        }
        if (stack.tier2().isPresent()) {
            checkAdoption(stack.tier2().get(), probes.apply(settings));
        }
    }

    private void prepareUpdate(StackParameters accepted, boolean isForced) throws IOException, InterruptedException {
        validator.checkChangesSince(accepted);
        secrets.download(layout);
        Settings settings = checkSettings();
        if (isForced) {
            return;
        }
        DeploymentProbe probe = probes.apply(settings);
        // Fails if new files or security groups make the storage unreachable.
        probe.storageContents();
        if (stack.isCluster()) {
            List<String> obstacles = probe.stopObstacles(List.of());
            if (!obstacles.isEmpty()) {
                throw CommandException.failed("it is not safe to replace the instances: " + String.join("; ", obstacles)
                        + ". Repair the cluster first, or accept an outage with ForceUpdate=yes");
            }
            validator.checkQuorums(settings, probe.bookieHosts().size());
        }
    }

    private Settings checkSettings() throws IOException, InterruptedException {
        MachineSettings machine = new MachineSettings(stack, layout);
        Settings settings = machine.write(
                StackParameters.MACHINES.get(0), stack.list("Zones").get(0), aws);
        files.installFromSource();
        validator.checkFiles(settings, layout);
        machine.loadSecurity(settings, Optional.empty()).close();
        if (!stack.get("JavaOptions").isEmpty()) {
            // An option may name a log file on the volume.
            Files.createDirectories(layout.volume());
            programs.run(
                    "env", "HEADRACE_JAVA_OPTS=" + stack.get("JavaOptions"), layout.launcher(), "server", "--version");
        }
        return settings;
    }

    private void checkAdoption(URI storage, DeploymentProbe probe) throws IOException, InterruptedException {
        StorageInspector.Contents contents = probe.storageContents();
        boolean hasSnapshots = !stack.list("Snapshots").isEmpty();
        if (contents == StorageInspector.Contents.EMPTY) {
            if (hasSnapshots || stack.allowsRebuild()) {
                throw CommandException.failed(storage
                        + " contains no data to restore: set Bucket and LongTermStorage as in the earlier stack");
            }
            return;
        }
        if (probe.isStorageInUse()) {
            throw CommandException.failed("a running server or cluster uses " + storage
                    + ": choose other storage, or delete its stack first");
        }
        String topology = contents == StorageInspector.Contents.CLUSTER ? "cluster" : "single";
        if (!topology.equals(stack.get("Topology"))) {
            throw CommandException.failed(storage + " was written with another topology: set Topology=" + topology);
        }
        if (!hasSnapshots) {
            out.println(new ServiceManager(stack, layout, programs).previewRebuild());
            if (!stack.allowsRebuild()) {
                throw CommandException.failed(
                        storage
                                + " contains the data of an earlier stack: create this stack again with its final Snapshots, or accept the previewed loss with AcceptDataLoss=yes");
            }
        }
    }
}
