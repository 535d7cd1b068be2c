/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.settings.Settings;
import io.vertx.grpc.client.InvalidStatusException;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/** Checks that a client on this machine can reach the given controller and the segment stores that it advertises. */
final class ClientChecks {
    /** Number of segment names to look up, enough to cover every partition unless the cluster is very large. */
    private static final int SEGMENT_LOOKUPS = 256;

    private ClientChecks() {}

    static void run(Endpoint controller, Optional<CommandLogin> login, Findings findings) throws InterruptedException {
        Optional<String> failure = EndpointProbe.connect(controller);
        if (failure.isPresent()) {
            findings.problem(
                    "controller",
                    "cannot connect to " + controller + ": " + failure.get(),
                    "start the server, correct --controller, or open the port in the firewall");
            return;
        }
        try (ControllerProbe probe = new ControllerProbe(controller, login)) {
            List<Endpoint> controllers = probe.controllers();
            findings.ok("controller", controller + " is reachable");
            controllers.forEach(listed -> checkListedController(controller, listed, findings));
            Set<String> stores = new TreeSet<>();
            for (int i = 0; i < SEGMENT_LOOKUPS; i++) {
                stores.add(probe.storeOf("_system", "doctor-" + i).toString());
            }
            stores.forEach(store -> checkStore(controller, Endpoint.parse(store), login, findings));
        } catch (ExecutionException | TimeoutException e) {
            findings.problem(
                    "controller",
                    "controller request to " + controller + " failed: "
                            + (e instanceof TimeoutException ? "timed out" : String.valueOf(e.getCause())),
                    "check that this is the server's --" + Settings.CONTROLLER_PORT.name()
                            + "; with access control, pass --trust and an administrator as --user; see the server"
                            + " log for details");
        }
    }

    /** Fetches the problems reported by a controller's server or cluster. */
    static void checkHealth(Endpoint controller, Optional<CommandLogin> login, Findings findings)
            throws InterruptedException {
        try (ControllerProbe probe = new ControllerProbe(controller, login)) {
            findings.addReported(probe.problems());
        } catch (ExecutionException | TimeoutException e) {
            if (e.getCause() instanceof InvalidStatusException status
                    && status.actualStatus() == GrpcStatus.UNIMPLEMENTED) {
                findings.warning(
                        "health",
                        "this server version does not support listing problems",
                        "check the server's /health endpoint");
            } else if (findings.isHealthy()) {
                findings.problem(
                        "health",
                        "cannot list the problems of " + controller + ": "
                                + Objects.requireNonNullElse(e.getCause(), e),
                        "check the server's /health endpoint; with access control, pass an"
                                + " administrator as --user");
            }
        }
    }

    /**
     * Checks an entry of the controller list. Clients configured with several controllers fetch this list and then use
     * its addresses.
     */
    private static void checkListedController(Endpoint controller, Endpoint listed, Findings findings) {
        if (listed.port() != 0 && !listed.equals(controller)) {
            checkAdvertised(
                    "listed controller",
                    controller,
                    listed,
                    EndpointProbe.connect(listed),
                    Settings.ADVERTISED_CONTROLLER.name(),
                    findings);
        }
    }

    private static void checkStore(
            Endpoint controller, Endpoint store, Optional<CommandLogin> login, Findings findings) {
        checkAdvertised(
                "store",
                controller,
                store,
                EndpointProbe.probeStore(store, login),
                Settings.ADVERTISED_STORE.name(),
                findings);
    }

    static void checkAdvertised(
            String check,
            Endpoint controller,
            Endpoint advertised,
            Optional<String> failure,
            String setting,
            Findings findings) {
        String remedy = "correct --" + setting + " or --" + Settings.ADVERTISED_HOST.name() + " on the server";
        if (EndpointProbe.isLocal(advertised.host()) && !EndpointProbe.isLocal(controller.host())) {
            findings.problem(
                    check,
                    "the server advertises " + advertised + ", a local address that remote clients cannot reach",
                    remedy + "; it must listen on and advertise an externally reachable address");
        } else if (failure.isPresent()) {
            findings.problem(
                    check,
                    "advertised address " + advertised + " is unreachable: " + failure.get(),
                    remedy + ", or open the port in the firewall");
        } else if (EndpointProbe.isLocal(advertised.host())) {
            findings.ok(check, advertised + " is reachable, but only from this machine");
        } else {
            findings.ok(check, advertised + " is reachable");
        }
    }
}
