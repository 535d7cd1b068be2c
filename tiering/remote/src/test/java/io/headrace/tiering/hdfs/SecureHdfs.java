/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.security.UserGroupInformation;

/** A Kerberos-secured HDFS cluster. Runs in a separate process, because Hadoop has one login per JVM. */
final class SecureHdfs {
    private SecureHdfs() {}

    /**
     * Runs until standard input is closed.
     *
     * @param arguments the configuration directory, in which a {@code port} file is created when HDFS is ready
     */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        Configuration configuration = HadoopSettings.load(directory);
        configuration.unset("ipc.client.connection.maxidletime");
        UserGroupInformation.setConfiguration(configuration);
        try (MiniDFSCluster cluster =
                new MiniDFSCluster.Builder(configuration, new File(arguments[0], "dfs")).build()) {
            var root = new org.apache.hadoop.fs.Path("/headrace");
            cluster.getFileSystem().mkdirs(root);
            cluster.getFileSystem().setOwner(root, "headrace", null);
            Path port = Files.writeString(directory.resolve("port.new"), Integer.toString(cluster.getNameNodePort()));
            Files.move(port, directory.resolve("port"));
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
