/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.GeneratedCertificates;
import io.headrace.security.SecurityStore;
import io.headrace.server.security.ClusterSecurityStore;
import io.headrace.server.security.ServerSecurity;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.SettingsException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;

/** Combines the operator's settings with those that follow from the stack. */
final class MachineSettings {

    /** The stack's names, security groups and volumes depend on these. */
    private static final List<Setting<?>> MANAGED = List.of(
            Settings.DATA,
            Settings.HOST,
            Settings.ADVERTISED_HOST,
            Settings.CONTROLLER_PORT,
            Settings.STORE_PORT,
            Settings.HTTP_PORT,
            Settings.SECURITY,
            Settings.MEMBERS,
            Settings.MEMBER_ID,
            Settings.ROLES,
            Settings.ZOOKEEPER,
            Settings.BOOKIE_PORT,
            Settings.NODE,
            Settings.ZONE,
            Settings.CLUSTER_CERTIFICATE);

    /** Each node would need its own value. */
    private static final List<Setting<?>> MANAGED_IN_CLUSTER =
            List.of(Settings.ADVERTISED_STORE, Settings.ADVERTISED_BUS, Settings.INTERNAL_HOST);

    private final StackParameters stack;
    private final InstanceLayout layout;

    MachineSettings(StackParameters stack, InstanceLayout layout) {
        this.stack = stack;
        this.layout = layout;
    }

    /**
     * Writes the configuration file of a machine's services, and returns its settings.
     *
     * @throws SettingsException if a setting is unknown or invalid, or would conflict with the stack
     */
    Settings write(String machine, String zone, AwsCli aws) throws IOException, InterruptedException {
        Properties requested = requested(stack);
        rejectManaged(requested);
        StringBuilder text =
                new StringBuilder("# Generated at each boot. To change it, update the stack's Settings parameter.\n");
        Map<Setting<?>, Object> values = defaults(machine, zone, requested);
        if (!stack.list("PublicSubnets").isEmpty()) {
            values.put(Settings.HTTP_PROXIES, loadBalancerNetworks(aws));
            values.put(Settings.HTTP_PROXY_PASSWORDS, "deny");
        }
        values.forEach((setting, value) ->
                text.append(setting.name()).append('=').append(value).append('\n'));
        // The last value of a setting applies.
        InstanceLayout.write(layout.settingsFile(), text + stack.settings() + "\n");
        return Settings.resolve(Map.of(), Map.of(), layout.settingsFile());
    }

    /** The load balancer's addresses change within its subnets. */
    private String loadBalancerNetworks(AwsCli aws) throws IOException, InterruptedException {
        JsonObject response = aws.call(
                "ec2", "describe-subnets", JsonObject.of("SubnetIds", new JsonArray(stack.list("PublicSubnets"))));
        return AwsCli.objects(response, "Subnets").stream()
                .map(subnet -> subnet.getString("CidrBlock"))
                .collect(Collectors.joining(","));
    }

    /** Returns the operator's settings without validating them. */
    static Properties requested(StackParameters stack) throws IOException {
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(stack.settings()));
        } catch (IllegalArgumentException e) {
            throw new SettingsException(
                    "Settings cannot be parsed: " + e.getMessage() + " (backslashes must be doubled)");
        }
        return properties;
    }

    private void rejectManaged(Properties requested) {
        if (requested.containsKey(Settings.TIER2.name())) {
            throw new SettingsException(
                    "Settings contains tier2: use the LongTermStorage and Bucket parameters instead");
        }
        for (Setting<?> setting : Settings.ALL) {
            boolean isManaged =
                    MANAGED.contains(setting) || (stack.isCluster() && MANAGED_IN_CLUSTER.contains(setting));
            if (isManaged && requested.containsKey(setting.name())) {
                throw new SettingsException(
                        "the stack determines the setting " + setting.name() + ": remove it from Settings");
            }
        }
    }

    private Map<Setting<?>, Object> defaults(String machine, String zone, Properties requested) {
        Map<Setting<?>, Object> values = new LinkedHashMap<>();
        Path certificate = layout.securityFile(InstanceLayout.CERTIFICATE);
        values.put(
                Settings.DATA,
                stack.isCluster() ? layout.volume() : layout.volume().resolve("data"));
        // The load balancer connects to the primary interface, and everyone else to the machine's own.
        values.put(Settings.HOST, "0.0.0.0");
        values.put(Settings.ADVERTISED_HOST, stack.hostName(machine));
        values.put(Settings.SECURITY, "on");
        values.put(Settings.ACCOUNTS, layout.securityFile(InstanceLayout.ACCOUNTS));
        values.put(Settings.SIGNING_KEYS, layout.securityFile(InstanceLayout.SIGNING_KEYS));
        values.put(Settings.QUOTAS, layout.operatorFiles().resolve(SecurityStore.Document.QUOTAS.fileName()));
        // A gp3 volume has too few IOPS to read small appends one by one.
        stack.tier2()
                .ifPresentOrElse(
                        address -> values.put(Settings.TIER2, address), () -> values.put(Settings.WRITE_ONCE_KIB, 64));
        if (stack.isCluster()) {
            values.put(Settings.CLUSTER_CERTIFICATE, certificate);
            values.put(
                    Settings.MEMBERS,
                    StackParameters.MACHINES.stream().map(stack::hostName).collect(Collectors.joining(",")));
            values.put(Settings.MEMBER_ID, StackParameters.MACHINES.indexOf(machine) + 1);
            values.put(Settings.ZONE, zone);
            // The volumes of the first three machines may come from a release that generated their node names.
            if (!StackParameters.MACHINES.contains(machine)) {
                values.put(Settings.NODE, machine);
            }
        } else if (!requested.containsKey(Settings.TLS_CERTIFICATE.name())) {
            values.put(Settings.TLS_CERTIFICATE, certificate);
            values.put(Settings.TLS_KEY, certificate);
            values.put(Settings.TLS_TRUST, layout.securityFile(GeneratedCertificates.CA_FILE));
        }
        return values;
    }

    /**
     * Loads the accounts, keys and certificates as a server does.
     *
     * @param shared the accounts of a running cluster; empty for those in the files
     * @throws StartException if a server could not start with them
     */
    ServerSecurity loadSecurity(Settings settings, Optional<ClusterSecurityStore> shared) {
        return ServerSecurity.ofNode(
                settings,
                Optional.of(new ProcessCertificate(
                        layout.securityFile(InstanceLayout.CERTIFICATE),
                        layout.securityFile(GeneratedCertificates.CA_FILE))),
                shared);
    }
}
