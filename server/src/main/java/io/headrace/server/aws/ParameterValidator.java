/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.server.cli.text.CommandException;
import io.headrace.server.settings.Quorums;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Checks the parameters that CloudFormation's rules cannot. Each check throws a {@link CommandException}. */
final class ParameterValidator {

    /** A change would replace the volumes or separate them from their data. */
    private static final List<String> IMMUTABLE = List.of("Topology", "Subnets", "Zones", "Bucket", "Snapshots");

    private final StackParameters stack;

    ParameterValidator(StackParameters stack) {
        this.stack = stack;
    }

    void checkNetwork(AwsCli aws) throws IOException, InterruptedException {
        int machines = stack.isCluster() ? StackParameters.MACHINES.size() : 1;
        for (String name : List.of("Subnets", "Snapshots")) {
            int count = stack.list(name).size();
            require(
                    count == 0 || count == machines,
                    name + " has " + count + " values, but Topology=" + stack.get("Topology") + " needs " + machines);
        }
        JsonObject subnets = aws.call(
                "ec2",
                "describe-subnets",
                JsonObject.of(
                        "SubnetIds",
                        new JsonArray(stack.list("Subnets").stream().distinct().toList())));
        Map<String, String> zoneOfSubnet = AwsCli.pairs(subnets, "Subnets", "SubnetId", "AvailabilityZone");
        List<String> zones = stack.list("Subnets").stream()
                .map(subnet -> zoneOfSubnet.getOrDefault(subnet, ""))
                .toList();
        String actual = String.join(",", zones);
        require(
                Set.copyOf(zones).size() == machines,
                "the subnets are in " + actual
                        + ", so the cluster would not survive the loss of a zone: choose subnets in three different zones");
        require(
                zones.equals(stack.list("Zones")),
                "Zones is " + stack.get("Zones") + ", which does not match the subnets: set it to " + actual);

        JsonObject subnet = AwsCli.objects(subnets, "Subnets").get(0);
        if (stack.get("LongTermStorage").equals("s3")
                && stack.get("RouteTables").isEmpty()
                && !subnet.getBoolean("MapPublicIpOnLaunch", false)) {
            JsonObject endpoints =
                    aws.call("ec2", "describe-vpc-endpoints", AwsCli.filter("vpc-id", subnet.getString("VpcId")));
            require(
                    AwsCli.objects(endpoints, "VpcEndpoints").stream()
                            .anyMatch(endpoint ->
                                    endpoint.getString("ServiceName").endsWith(".s3")),
                    subnet.getString("VpcId")
                            + " has no S3 endpoint, so a NAT gateway would bill every byte of long-term storage: set RouteTables to the subnets' route tables, or to none to accept that");
        }
    }

    void checkChangesSince(StackParameters accepted) throws IOException {
        for (String name : IMMUTABLE) {
            requireUnchanged(name, accepted.get(name), stack.get(name));
        }
        requireUnchanged("LongTermStorage", storageLocation(accepted), storageLocation(stack));
        for (Setting<?> setting : List.of(Settings.SEGMENTS_PARTITIONS, Settings.STREAMS_PARTITIONS)) {
            requireUnchanged(
                    setting.name(),
                    MachineSettings.requested(accepted).getProperty(setting.name(), ""),
                    MachineSettings.requested(stack).getProperty(setting.name(), ""));
        }
    }

    /** Options such as the keytab may change. */
    private static String storageLocation(StackParameters parameters) {
        return parameters.get("LongTermStorage").split("\\?", 2)[0];
    }

    private static void requireUnchanged(String name, String before, String after) {
        require(
                before.equals(after),
                name + " cannot change from \"" + before + "\" to \"" + after
                        + "\": keep the value, or create a new stack");
    }

    void checkFiles(Settings settings, InstanceLayout layout) {
        for (Setting<?> setting : Settings.ALL) {
            // The server creates the audit log, and quotas are optional.
            if (!setting.equals(Settings.AUDIT_LOG)
                    && !setting.equals(Settings.QUOTAS)
                    && settings.get(setting) instanceof Optional<?> value
                    && value.orElse(null) instanceof Path file) {
                require(
                        Files.isRegularFile(file),
                        setting.name() + " names " + file
                                + ", which does not exist: upload it under ConfigurationPrefix, whose objects appear in "
                                + layout.operatorFiles());
            }
        }
    }

    /** An ensemble of all bookies would leave none to spare, so no instance could ever be replaced. */
    void checkQuorums(Settings settings, int bookies) {
        Quorums quorums = settings.get(Settings.BOOKIES).orElse(Quorums.forBookies(bookies));
        require(
                quorums.ensemble() < bookies,
                "bookies=" + quorums + " needs " + (quorums.ensemble() + 1) + " machines, but there are " + bookies
                        + ": add machines with machine.yaml first");
        require(
                quorums.ack() > 1,
                "with bookies=" + quorums + ", no machine could ever stop safely: use an ack quorum of at least 2");
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw CommandException.failed(problem);
        }
    }
}
