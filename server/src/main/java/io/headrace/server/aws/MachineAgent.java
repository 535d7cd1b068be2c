/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.platform.DaemonThreads;
import io.headrace.server.StartException;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.security.ClusterSecurityStore;
import io.headrace.server.security.ServerSecurity;
import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The process that manages an instance from its boot to its termination. systemd restarts it after a failure. */
public final class MachineAgent {

    private static final int RETRY_SECONDS = 10;
    private static final int PERIOD_SECONDS = 60;
    private static final int MAX_LOG_BATCHES = 10;

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    private final InstanceLayout layout = new InstanceLayout(Path.of("/"));
    private final ProgramRunner programs = ProgramRunner::spawn;
    private final AwsCli aws = new AwsCli(programs);
    private final Map<String, String> lastMessages = new ConcurrentHashMap<>();
    private final PrintStream out;
    private final StackParameters stack;
    private final InstanceMetadata metadata;
    private final MachineIdentity machine;
    private final MachineLifecycle lifecycle;
    private final CloudWatchPublisher publisher;
    private @Nullable ServerSecurity security;
    private volatile boolean isTerminating;
    private volatile boolean isOutageAccepted;

    /**
     * Identifies the machine that this instance runs.
     *
     * @param out receives a line whenever the state of a step changes
     * @throws IOException if the instance metadata or the EC2 API is unavailable
     */
    public MachineAgent(Map<String, String> environment, PrintStream out) throws IOException, InterruptedException {
        this.out = out;
        this.stack = layout.readParameters();
        this.metadata = InstanceMetadata.of(environment);
        this.machine = MachineIdentity.read(aws, metadata.get("instance-id"));
        this.lifecycle = new MachineLifecycle(machine, layout, programs, LiveDeploymentProbe::new, out);
        this.publisher = new CloudWatchPublisher(stack, machine, layout, programs);
    }

    /** Runs until the process is stopped. */
    public void run() throws InterruptedException {
        ScheduledExecutorService timers = Executors.newScheduledThreadPool(2, DaemonThreads.factory("aws-agent"));
        var unused = timers.scheduleAtFixedRate(this::monitor, PERIOD_SECONDS, PERIOD_SECONDS, TimeUnit.SECONDS);
        var unusedHeartbeats =
                timers.scheduleAtFixedRate(this::extendHook, PERIOD_SECONDS, PERIOD_SECONDS, TimeUnit.SECONDS);
        boolean isStarted = false;
        boolean isSignalled = false;
        while (!pollTermination()) {
            if (!isStarted) {
                isStarted = attempt("start", lifecycle::start);
            } else if (!isSignalled) {
                isSignalled = attempt("readiness", () -> lifecycle.signalReadiness(this::health));
            }
            TimeUnit.SECONDS.sleep(RETRY_SECONDS);
        }

        retry("stop", lifecycle::stop);
        attempt("logs", this::publishLogs);
        retry(
                "termination",
                () -> aws.call(
                        "autoscaling", "complete-lifecycle-action", hook().put("LifecycleActionResult", "CONTINUE")));
        // Wait for the shutdown, because systemd would restart an agent that exits.
        Thread.currentThread().join();
    }

    private boolean pollTermination() {
        attempt(
                "instance metadata",
                () -> isTerminating =
                        metadata.get("autoscaling/target-lifecycle-state").equals("Terminated"));
        return isTerminating;
    }

    /**
     * The hook has a short timeout, so that it does not delay the replacement of a dead instance for long. A step of the main
     * thread can take longer. Without a ZooKeeper quorum it may never end, which must not delay a deletion.
     */
    private void extendHook() {
        if (!pollTermination()) {
            return;
        }
        attempt(
                "stack status",
                () -> isOutageAccepted = StackStatus.read(aws, stack.stack()).acceptsOutage());
        if (!isOutageAccepted) {
            attempt("heartbeat", () -> aws.call("autoscaling", "record-lifecycle-action-heartbeat", hook()));
        }
    }

    private JsonObject hook() {
        return JsonObject.of(
                "AutoScalingGroupName",
                machine.group(),
                "LifecycleHookName",
                "stop",
                "InstanceId",
                machine.instanceId());
    }

    private void monitor() {
        attempt("secrets", () -> new StackSecrets(aws, stack.prefix()).download(layout));
        attempt("file system", new DeviceAttacher(machine, layout, programs)::growFileSystem);
        attempt("metrics", () -> publisher.publishMetrics(reportHealth()));
        attempt("logs", this::publishLogs);
    }

    private void publishLogs() throws IOException, InterruptedException {
        boolean hasMore = true;
        for (int batch = 0; hasMore && batch < MAX_LOG_BATCHES; batch++) {
            hasMore = publisher.publishLogs();
        }
    }

    /** Logs the problems, which an alarm can only count. */
    private Optional<NodeHealth> reportHealth() {
        try {
            NodeHealth health = health();
            report(
                    "health",
                    (health.isReady() ? "ready" : "not ready")
                            + health.problems().stream()
                                    .map(problem -> "\nproblem " + problem.kind() + ": " + problem.subject() + ": "
                                            + problem.message() + "; " + problem.remedy())
                                    .collect(Collectors.joining()));
            return Optional.of(health);
        } catch (IOException | StartException e) {
            report("health", String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    private synchronized NodeHealth health() throws IOException {
        Settings settings = lifecycle.settings();
        if (security == null) {
            security = new MachineSettings(stack, layout)
                    .loadSecurity(
                            settings, stack.isCluster() ? Optional.of(followAccounts(settings)) : Optional.empty());
        }
        return NodeHealth.read(
                URI.create("https://" + stack.hostName(machine.name()) + ":" + settings.get(Settings.HTTP_PORT)
                        + "/health"),
                security);
    }

    /** The agent logs in with a token, so it needs the cluster's current signing key. */
    private static ClusterSecurityStore followAccounts(Settings settings) throws IOException {
        var unusedCertificate = ClusterSecurity.of(settings);
        ClusterSecurityStore store = new ClusterSecurityStore(settings.requireZooKeeper());
        try {
            var unused = store.load();
            return store;
        } catch (IOException e) {
            store.close();
            throw e;
        }
    }

    private void retry(String name, Step step) throws InterruptedException {
        while (!attempt(name, step)) {
            TimeUnit.SECONDS.sleep(RETRY_SECONDS);
        }
    }

    private boolean attempt(String name, Step step) {
        try {
            step.run();
            report(name, "ok");
            return true;
        } catch (IOException | RuntimeException e) {
            report(name, Objects.requireNonNullElse(e.getMessage(), e.toString()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    private void report(String name, String message) {
        if (!message.equals(lastMessages.put(name, message))) {
            out.println(name + ": " + message);
        }
    }
}
