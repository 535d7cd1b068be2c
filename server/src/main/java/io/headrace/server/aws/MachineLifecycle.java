/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.server.cli.text.CommandException;
import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.function.Function;

/**
 * Starts and stops a machine's service. Each method either completes its step, or throws an exception that says what
 * it is waiting for, and must then be called again. Only {@link #settings} may be called from other threads.
 */
final class MachineLifecycle {

    /** A node that has exited this often during an update will not start with the new parameters. */
    private static final int MAX_RESTARTS = 10;

    /** A request costs a CPU second, which the starting services need. */
    private static final int CHECKS_PER_STATUS_REQUEST = 4;

    /** Supplies the node's health. */
    interface HealthSource {
        NodeHealth read() throws IOException;
    }

    private final StackParameters stack;
    private final MachineIdentity machine;
    private final InstanceLayout layout;
    private final ProgramRunner programs;
    private final PrintStream out;
    private final AwsCli aws;
    private final ServiceManager services;
    private final Settings settings;
    private final DeploymentProbe probe;
    private final String hostName;
    private boolean isPrepared;
    private int failedChecks;

    MachineLifecycle(
            MachineIdentity machine,
            InstanceLayout layout,
            ProgramRunner programs,
            Function<Settings, DeploymentProbe> probes,
            PrintStream out)
            throws IOException, InterruptedException {
        this.stack = layout.readParameters();
        this.machine = machine;
        this.layout = layout;
        this.programs = programs;
        this.out = out;
        this.aws = new AwsCli(programs);
        this.services = new ServiceManager(stack, layout, programs);
        this.hostName = stack.hostName(machine.name());
        services.createUser();
        this.settings = new MachineSettings(stack, layout).write(machine.name(), machine.zone(), aws);
        this.probe = probes.apply(settings);
    }

    Settings settings() {
        return settings;
    }

    /** Attaches the devices and starts the service, after rebuilding from long-term storage if that was requested. */
    void start() throws IOException, InterruptedException {
        if (!isPrepared) {
            prepare();
            isPrepared = true;
        }
        // The consent covers the previewed loss, not that of volumes that fail later.
        if (stack.allowsRebuild() && StackStatus.read(aws, stack.stack()).isCreating() && needsRebuild()) {
            if (!machine.name().equals(StackParameters.MACHINES.get(0))) {
                throw new IOException("waiting for machine one to rebuild the cluster");
            }
            out.println(services.rebuild());
        }
        services.start();
    }

    private boolean needsRebuild() throws IOException, InterruptedException {
        if (stack.isCluster()) {
            services.startWithoutNode();
        }
        return !probe.isInitialized();
    }

    private void prepare() throws IOException, InterruptedException {
        DeviceAttacher devices = new DeviceAttacher(machine, layout, programs);
        try {
            devices.mountVolume(hostName);
        } catch (CommandException e) {
            signal("FAILURE");
            throw e;
        }
        devices.attachInterface();
        new StackSecrets(aws, stack.prefix()).download(layout);
        new ConfigurationFileStore(stack, layout, programs).install();
        services.prepareVolume(machine.name());
    }

    /** Signals success once the next machine may stop, because CloudFormation then stops it. */
    void signalReadiness(HealthSource health) throws IOException, InterruptedException {
        try {
            if (!health.read().isReady()) {
                throw new IOException("waiting for the node to become ready");
            }
            if (stack.isCluster()) {
                requireNoObstacles(List.of());
            }
        } catch (IOException e) {
            if (failedChecks++ % CHECKS_PER_STATUS_REQUEST != 0) {
                throw e;
            }
            StackStatus status = StackStatus.read(aws, stack.stack());
            if (!status.isForced()) {
                if (status.isUpdating() && services.nodeRestarts() >= MAX_RESTARTS) {
                    signal("FAILURE");
                } else if (status.isRollingBackUpdate()) {
                    revert();
                }
                throw e;
            }
        }
        signal("SUCCESS");
        services.prepareFastRestarts();
    }

    /**
     * Returns to the previous parameters without a replacement. A rollback starts with machine one, which cannot stop while
     * the machine that failed the update is down.
     */
    private void revert() throws IOException, InterruptedException {
        StackParameters previous = stack.readAccepted(aws).orElse(stack);
        if (StackParameters.MACHINES.indexOf(machine.name()) > 0 && !previous.equals(stack)) {
            stop();
            out.println("returning to the parameters from before the failed update");
            layout.reinstall(previous);
            programs.run("systemctl", "restart", "--no-block", "headrace-agent.service");
        }
    }

    /** CloudFormation rejects a signal that no stack operation is waiting for. */
    private void signal(String status) throws IOException, InterruptedException {
        aws.callIgnoring(
                "ValidationError",
                "cloudformation",
                "signal-resource",
                JsonObject.of(
                        "StackName",
                        machine.stackId(),
                        "LogicalResourceId",
                        machine.logicalId(),
                        "UniqueId",
                        machine.instanceId(),
                        "Status",
                        status));
    }

    /** Stops the service once the cluster can do without it. */
    void stop() throws IOException, InterruptedException {
        if (!stack.isCluster()
                || !services.isInstalled()
                || StackStatus.read(aws, stack.stack()).acceptsOutage()) {
            services.stop();
            return;
        }
        // Check before locking, so that a waiting machine does not block a faulty one that may stop.
        requireNoObstacles(List.of(hostName));
        DeploymentProbe.Lock lock =
                probe.tryLockMaintenance().orElseThrow(() -> new IOException("waiting for another machine to stop"));
        try (lock) {
            requireNoObstacles(List.of(hostName));
            services.stop();
            if (machine.isAdded() && StackStatus.read(aws, machine.stackId()).isDeleting()) {
                restoreReplicas();
            }
        }
    }

    private void requireNoObstacles(List<String> hosts) throws IOException, InterruptedException {
        List<String> obstacles = probe.stopObstacles(hosts);
        if (!obstacles.isEmpty()) {
            throw new IOException("waiting until " + (hosts.isEmpty() ? "any" : "this") + " machine can stop safely: "
                    + String.join("; ", obstacles));
        }
    }

    /** The volume of a removed machine is deleted next. Recovery would skip a bookie that is still registered. */
    private void restoreReplicas() throws IOException, InterruptedException {
        if (probe.bookieHosts().contains(hostName)) {
            throw new IOException("waiting for the bookie's registration to expire");
        }
        out.println(services.runClusterCommand("recover"));
    }
}
