/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.server.cli.text.CommandException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * Attaches a machine's volume and network interface to this instance. It never detaches them from another instance, which
 * may still be writing. Methods throw an {@link IOException} until a device is available, and can be repeated.
 */
final class DeviceAttacher {

    private static final Set<String> USABLE_STATES = Set.of("creating", "available", "in-use");
    private static final int BLKID_NO_SIGNATURE = 2;

    private final MachineIdentity machine;
    private final InstanceLayout layout;
    private final ProgramRunner programs;
    private final AwsCli aws;

    DeviceAttacher(MachineIdentity machine, InstanceLayout layout, ProgramRunner programs) {
        this.machine = machine;
        this.layout = layout;
        this.programs = programs;
        this.aws = new AwsCli(programs);
    }

    /** Attaches the network interface and returns its address. Amazon Linux configures the address and its routes. */
    void attachInterface() throws IOException, InterruptedException {
        JsonObject found = AwsCli.objects(
                        aws.call(
                                "ec2",
                                "describe-network-interfaces",
                                JsonObject.of("NetworkInterfaceIds", JsonArray.of(machine.interfaceId()))),
                        "NetworkInterfaces")
                .get(0);
        if (!isAttached(machine.interfaceId(), found.getJsonObject("Attachment", new JsonObject()))) {
            aws.call(
                    "ec2",
                    "attach-network-interface",
                    JsonObject.of(
                            "NetworkInterfaceId",
                            machine.interfaceId(),
                            "InstanceId",
                            machine.instanceId(),
                            "DeviceIndex",
                            1));
        }
    }

    /**
     * Mounts the machine's volume or, if that has failed, a spare volume that is tagged with the host name.
     *
     * @throws CommandException if neither exists
     */
    void mountVolume(String hostName) throws IOException, InterruptedException {
        String directory = Files.createDirectories(layout.volume()).toString();
        if (mountedDevice().isEmpty()) {
            String device = attachVolume(hostName);
            ProgramRunner.Result probe = programs.execute("blkid", "-p", device);
            // blkid has the same exit code for a device that it cannot read.
            if (probe.exitCode() == BLKID_NO_SIGNATURE && probe.errors().isBlank()) {
                programs.run("dd", "if=" + device, "of=/dev/null", "bs=1M", "count=1");
                programs.run("mkfs.ext4", "-q", device);
            }
            programs.run("mount", "-o", "noatime", device, directory);
        }
        // Another image may have given the user a different ID.
        if (!programs.run("stat", "-c", "%U", directory).equals(ServiceManager.USER)) {
            programs.run("chown", "-R", ServiceManager.USER + ":", directory);
        }
    }

    /** Extends the file system if the volume has grown. */
    void growFileSystem() throws IOException, InterruptedException {
        String device = mountedDevice();
        if (!device.isEmpty()) {
            programs.run("resize2fs", device);
        }
    }

    private String mountedDevice() throws IOException, InterruptedException {
        return programs.execute(
                        "findmnt",
                        "-n",
                        "-o",
                        "SOURCE",
                        "--mountpoint",
                        layout.volume().toString())
                .output()
                .strip();
    }

    private String attachVolume(String hostName) throws IOException, InterruptedException {
        Optional<JsonObject> own = findVolume("volume-id", machine.volumeId());
        JsonObject volume = (own.isPresent() ? own : findVolume("tag:headrace-spare", hostName))
                .orElseThrow(() -> CommandException.failed(machine.volumeId() + ", the volume of " + hostName + " in "
                        + machine.zone() + ", has failed or been deleted: see Recovery in docs/operations/aws.md"));
        String id = volume.getString("VolumeId");
        if (!isAttached(
                id, AwsCli.objects(volume, "Attachments").stream().findFirst().orElseGet(JsonObject::new))) {
            aws.call(
                    "ec2",
                    "attach-volume",
                    JsonObject.of("VolumeId", id, "InstanceId", machine.instanceId(), "Device", "/dev/sdf"));
        }
        // NVMe devices are numbered in the order of their appearance, whatever name was requested.
        Path device = layout.root().resolve("dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_" + id.replace("-", ""));
        if (!Files.exists(device)) {
            throw new IOException("waiting for " + device);
        }
        return device.toString();
    }

    private Optional<JsonObject> findVolume(String filter, String value) throws IOException, InterruptedException {
        return AwsCli.objects(aws.call("ec2", "describe-volumes", AwsCli.filter(filter, value)), "Volumes").stream()
                .filter(volume -> USABLE_STATES.contains(volume.getString("State")))
                .findFirst();
    }

    private boolean isAttached(String id, JsonObject attachment) throws IOException {
        String holder = attachment.getString("InstanceId", "");
        if (!holder.isEmpty() && !holder.equals(machine.instanceId())) {
            throw new IOException("waiting for " + holder + " to release " + id);
        }
        return !holder.isEmpty();
    }
}
