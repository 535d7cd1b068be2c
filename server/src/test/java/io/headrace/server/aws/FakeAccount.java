/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.server.rebuild.StorageInspector;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Stands in for the AWS CLI and the other programs of an instance, and for the cluster and its storage. */
final class FakeAccount implements ProgramRunner, DeploymentProbe {

    static final String PREFIX = "headrace/Streams-Z1";
    static final MachineIdentity ONE = machine("one");

    /** Every command line, where AWS requests appear as "aws OPERATION". */
    final List<String> commands = new ArrayList<>();

    final List<String> arguments = new ArrayList<>();
    final Map<String, List<JsonObject>> requests = new HashMap<>();
    final Map<String, Function<JsonObject, ProgramRunner.Result>> operations = new HashMap<>();
    final Map<String, Function<List<String>, ProgramRunner.Result>> programs = new HashMap<>();
    final Map<String, String> secrets = new HashMap<>();
    final Map<String, String> uploads = new HashMap<>();
    final Map<String, String> statuses =
            new HashMap<>(Map.of("Streams", "CREATE_IN_PROGRESS", "own", "CREATE_COMPLETE"));
    final ByteArrayOutputStream output = new ByteArrayOutputStream();
    final PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);

    List<String> obstacles = List.of();
    List<String> bookies = List.of("a", "b", "c");
    StorageInspector.Contents contents = StorageInspector.Contents.EMPTY;
    boolean isStorageInUse;
    boolean isInitialized;
    boolean isLocked;
    boolean isForced;

    FakeAccount() {
        operations.put(
                "describe-stacks",
                request -> ok("{'Stacks': [{'StackStatus': '" + statuses.get(request.getString("StackName"))
                        + "', 'Parameters': [{'ParameterKey': 'ForceUpdate', 'ParameterValue': '"
                        + (isForced ? "yes" : "no") + "'}]}]}"));
        operations.put("get-parameter", request -> error("ParameterNotFound"));
        operations.put(
                "get-secret-value",
                request -> Optional.ofNullable(
                                secrets.get(request.getString("SecretId") + request.getString("VersionId", "")))
                        .map(value -> ok(JsonObject.of("SecretString", value)))
                        .orElse(error("ResourceNotFoundException")));
        operations.put("put-secret-value", request -> {
            secrets.put(
                    request.getString("SecretId") + request.getString("ClientRequestToken", ""),
                    request.getString("SecretString"));
            return ok("");
        });
        // A subnet's first letter is its zone.
        operations.put(
                "describe-subnets",
                request -> ok(JsonObject.of(
                        "Subnets",
                        request.getJsonArray("SubnetIds").stream()
                                .distinct()
                                .map(id -> JsonObject.of(
                                        "SubnetId",
                                        id,
                                        "AvailabilityZone",
                                        id.toString().substring(0, 1),
                                        "VpcId",
                                        "vpc-1"))
                                .toList())));
        respond("describe-vpc-endpoints", "{'VpcEndpoints': [{'ServiceName': 'com.amazonaws.eu-west-1.s3'}]}");
        respond("describe-volumes", "{'Volumes': [{'VolumeId': 'vol-1', 'State': 'available'}]}");
        respond("describe-network-interfaces", "{'NetworkInterfaces': [{'PrivateIpAddress': '10.0.0.9'}]}");
        programs.put("systemctl", command -> ok("0"));
    }

    static MachineIdentity machine(String name) {
        return new MachineIdentity("i-1", "a", name, "vol-1", "eni-1", "group", "own", "Machine");
    }

    /** Creates the file system of a new instance. Parameters are NAME=VALUE, where ROOT stands for that file system. */
    static InstanceLayout launch(Path directory, String... parameters) throws IOException {
        InstanceLayout layout = new InstanceLayout(Files.createTempDirectory(directory, "instance"));
        Map<String, String> values = new TreeMap<>();
        Stream.concat(
                        Stream.of(
                                "Stack=Streams",
                                "Region=eu-west-1",
                                "Prefix=" + PREFIX,
                                "Topology=cluster",
                                "Subnets=a1,b1,c1",
                                "Zones=a,b,c",
                                "RouteTables=",
                                "PublicSubnets=",
                                "ReleaseSha256=abc",
                                "Settings=",
                                "ConfigurationPrefix=",
                                "JavaOptions=",
                                "LongTermStorage=s3",
                                "Bucket=bucket",
                                "Snapshots=",
                                "SecretsFrom=",
                                "AcceptDataLoss=no"),
                        Stream.of(parameters))
                .forEach(line -> values.putAll(
                        StackParameters.parse(line.replace("ROOT", layout.root().toString()))
                                .values()));
        values.computeIfPresent(
                "Settings", (name, text) -> Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)));
        InstanceLayout.write(layout.configurationDirectory().resolve("stack"), new StackParameters(values).format());
        InstanceLayout.write(layout.root().resolve("dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_vol1"), "");
        return layout;
    }

    /** Returns a successful result, with single quotes replaced by double quotes. */
    static ProgramRunner.Result ok(String output) {
        return new ProgramRunner.Result(0, output.replace('\'', '"'), "");
    }

    static ProgramRunner.Result ok(JsonObject response) {
        return new ProgramRunner.Result(0, response.encode(), "");
    }

    static ProgramRunner.Result error(String code) {
        return new ProgramRunner.Result(254, "", "An error occurred (" + code + ") when calling the operation");
    }

    void respond(String operation, String response) {
        operations.put(operation, request -> ok(response));
    }

    List<JsonObject> requestsOf(String operation) {
        return requests.computeIfAbsent(operation, name -> new ArrayList<>());
    }

    List<String> commandsWith(String text) {
        return commands.stream().filter(command -> command.contains(text)).toList();
    }

    @Override
    public ProgramRunner.Result execute(String... command) throws IOException {
        List<String> words = List.of(command);
        arguments.addAll(words);
        if (words.contains("--cli-input-json")) {
            JsonObject request = new JsonObject(Files.readString(Path.of(command[4].substring("file://".length()))));
            commands.add("aws " + command[2]);
            requestsOf(command[2]).add(request);
            return operations.getOrDefault(command[2], ignored -> ok("")).apply(request);
        }
        commands.add(String.join(" ", words));
        if (words.contains("--recursive")) {
            for (Map.Entry<String, String> upload : uploads.entrySet()) {
                InstanceLayout.write(Path.of(command[command.length - 1], upload.getKey()), upload.getValue());
            }
        }
        return programs.getOrDefault(command[0], ignored -> ok("")).apply(words);
    }

    @Override
    public List<String> stopObstacles(List<String> hosts) {
        return obstacles;
    }

    @Override
    public Optional<DeploymentProbe.Lock> tryLockMaintenance() {
        if (isLocked) {
            return Optional.empty();
        }
        commands.add("lock");
        return Optional.of(() -> commands.add("unlock"));
    }

    @Override
    public List<String> bookieHosts() {
        return bookies;
    }

    @Override
    public boolean isInitialized() {
        return isInitialized;
    }

    @Override
    public StorageInspector.Contents storageContents() {
        return contents;
    }

    @Override
    public boolean isStorageInUse() {
        return isStorageInUse;
    }
}
