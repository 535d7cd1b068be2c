/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.net.Endpoint;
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
    private static final int SEGMENTS = 256;

    private ClientChecks() {}

    static void run(Endpoint controller, Optional<CommandLogin> login, Findings to) throws InterruptedException {
        Optional<String> failure = Probe.connect(controller);
        if (failure.isPresent()) {
            to.problem(
                    "controller",
                    "cannot connect to " + controller + ": " + failure.get(),
                    "start the server, correct --controller, or open the port in the firewall");
            return;
        }
        try (ControllerCalls calls = new ControllerCalls(controller, login)) {
            List<Endpoint> controllers = calls.controllers();
            to.ok("controller", controller + " is reachable");
            controllers.forEach(listed -> listed(controller, listed, to));
            Set<String> stores = new TreeSet<>();
            for (int i = 0; i < SEGMENTS; i++) {
                stores.add(calls.storeOf("_system", "doctor-" + i).toString());
            }
            stores.forEach(store -> store(controller, Endpoint.parse(store), login, to));
        } catch (ExecutionException | TimeoutException e) {
            to.problem(
                    "controller",
                    "controller request to " + controller + " failed: "
                            + (e instanceof TimeoutException ? "timed out" : String.valueOf(e.getCause())),
                    "check that this is the server's --" + Settings.CONTROLLER_PORT.name()
                            + "; with access control, pass --trust and an administrator as --user; see the server"
                            + " log for details");
        }
    }

    /** Fetches the problems reported by a controller's server or cluster. */
    static void health(Endpoint controller, Optional<CommandLogin> login, Findings to) throws InterruptedException {
        try (ControllerCalls calls = new ControllerCalls(controller, login)) {
            to.reported(calls.problems());
        } catch (ExecutionException | TimeoutException e) {
            if (e.getCause() instanceof InvalidStatusException status
                    && status.actualStatus() == GrpcStatus.UNIMPLEMENTED) {
                to.warning(
                        "health",
                        "this server version does not support listing problems",
                        "check the server's /health endpoint");
            } else if (to.isHealthy()) {
                to.problem(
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
    private static void listed(Endpoint asked, Endpoint listed, Findings to) {
        if (listed.port() != 0 && !listed.equals(asked)) {
            told("listed controller", asked, listed, Probe.connect(listed), Settings.ADVERTISED_CONTROLLER.name(), to);
        }
    }

    private static void store(Endpoint controller, Endpoint store, Optional<CommandLogin> login, Findings to) {
        told("store", controller, store, Probe.greetStore(store, login), Settings.ADVERTISED_STORE.name(), to);
    }

    static void told(
            String check, Endpoint controller, Endpoint told, Optional<String> failure, String setting, Findings to) {
        String correct = "correct --" + setting + " or --" + Settings.ADVERTISED_HOST.name() + " on the server";
        if (Probe.isLocal(told.host()) && !Probe.isLocal(controller.host())) {
            to.problem(
                    check,
                    "the server advertises " + told + ", a local address that remote clients cannot reach",
                    correct + "; it must listen on and advertise an externally reachable address");
        } else if (failure.isPresent()) {
            to.problem(
                    check,
                    "advertised address " + told + " is unreachable: " + failure.get(),
                    correct + ", or open the port in the firewall");
        } else if (Probe.isLocal(told.host())) {
            to.ok(check, told + " is reachable, but only from this machine");
        } else {
            to.ok(check, told + " is reachable");
        }
    }
}
