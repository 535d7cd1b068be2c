/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.StartException;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Checks a server's ports and advertised addresses. */
final class ListenChecks {
    private ListenChecks() {}

    static void run(Settings settings, boolean isClusterNode, Findings findings) {
        checkPorts(settings, isClusterNode, findings);
        ListenerConfig exposure;
        try {
            exposure = ListenerConfig.of(settings);
        } catch (StartException e) {
            findings.problem(
                    "host", String.valueOf(e.getMessage()), "correct the settings, or the server will not start");
            return;
        }
        findings.ok("host", "the server will listen on " + exposure.bind());
        checkAdvertised(settings, exposure, isClusterNode, findings);
    }

    /** Maps each port setting to its advertised address setting. */
    static Map<Setting<Integer>, Setting<Optional<Endpoint>>> listeners(Settings settings, boolean isClusterNode) {
        Map<Setting<Integer>, Setting<Optional<Endpoint>>> listeners = new LinkedHashMap<>();
        listeners.put(Settings.CONTROLLER_PORT, Settings.ADVERTISED_CONTROLLER);
        listeners.put(Settings.STORE_PORT, Settings.ADVERTISED_STORE);
        listeners.put(Settings.HTTP_PORT, Settings.ADVERTISED_HTTP);
        if (isClusterNode) {
            listeners.put(Settings.BUS_PORT, Settings.ADVERTISED_BUS);
        }
        return listeners;
    }

    private static void checkPorts(Settings settings, boolean isClusterNode, Findings findings) {
        Set<Integer> usedPorts = new HashSet<>();
        for (Setting<Integer> setting : listeners(settings, isClusterNode).keySet()) {
            int port = settings.get(setting);
            if (port == 0 || usedPorts.add(port)) {
                checkPort(settings, setting, findings);
            } else {
                findings.problem(
                        setting.name().replace('-', ' '),
                        "port " + port + " is already assigned to another listener",
                        "choose another port with --" + setting.name());
            }
        }
    }

    private static void checkPort(Settings settings, Setting<Integer> setting, Findings findings) {
        int port = settings.get(setting);
        String check = setting.name().replace('-', ' ');
        try {
            listen(settings.get(Settings.HOST), port);
            findings.ok(check, port == 0 ? "any free port" : port + " is free");
        } catch (IOException e) {
            String found = "cannot listen on " + port + ": " + e.getMessage();
            String advice = ListenerConfig.bindFailureRemedy(e, setting)
                    + "; to check a running server, pass its address with --controller";
            if (isServerRunning(settings)) {
                findings.warning(check, found + "; a Headrace server is already running on this machine", advice);
            } else {
                findings.problem(check, found, advice);
            }
        }
    }

    private static void listen(InetAddress host, int port) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(host, port));
        }
    }

    /** Returns whether a local Headrace server responds on the HTTP port and may therefore be holding the ports. */
    private static boolean isServerRunning(Settings settings) {
        InetAddress host = settings.get(Settings.HOST);
        try {
            listen(host, 0);
        } catch (IOException e) {
            return false;
        }
        return EndpointProbe.isServer(new Endpoint(host.getHostAddress(), settings.get(Settings.HTTP_PORT)));
    }

    private static void checkAdvertised(
            Settings settings, ListenerConfig exposure, boolean isClusterNode, Findings findings) {
        listeners(settings, isClusterNode).forEach((port, setting) -> {
            Endpoint endpoint = exposure.of(setting, settings.get(port));
            String check = setting.name().replace('-', ' ');
            boolean isExposed = !settings.get(Settings.HOST).isLoopbackAddress();
            try {
                InetAddress address = InetAddress.getByName(endpoint.host());
                if (isExposed && (address.isLoopbackAddress() || address.isAnyLocalAddress())) {
                    findings.problem(
                            check,
                            endpoint + " is a local address, which other machines cannot reach",
                            "specify an externally reachable address with --" + setting.name() + " or --"
                                    + Settings.ADVERTISED_HOST.name());
                } else {
                    findings.ok(check, endpoint.toString());
                }
            } catch (UnknownHostException e) {
                findings.problem(
                        check,
                        "cannot resolve " + endpoint.host() + " on this machine",
                        "correct --" + setting.name() + " or --" + Settings.ADVERTISED_HOST.name() + ", or check DNS");
            }
        });
    }
}
