/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.jspecify.annotations.Nullable;

/**
 * Loads the Hadoop configuration and overrides defaults that could block a worker for minutes or that suit
 * large transfers poorly. Site settings take precedence.
 */
final class HadoopSettings {
    private static final Map<String, String> DEFAULT_OVERRIDES = Map.ofEntries(
            // Renew tickets before they expire, not only after a connection has been rejected.
            Map.entry("hadoop.kerberos.keytab.login.autorenewal.enabled", "true"),
            Map.entry("ipc.client.connect.timeout", "5000"),
            // Closes the connection to a silent NameNode. By default, all workers would wait on it for two minutes.
            Map.entry("ipc.client.rpc-timeout.ms", "30000"),
            // By default, retries of an unreadable block take up to 27 s, nearly the whole deadline of the read.
            Map.entry("dfs.client.retry.window.base", "300"),
            // Each packet is handed between threads and acknowledged. Together they hold the default 5 MiB.
            Map.entry("dfs.client-write-packet-size", String.valueOf(256 << 10)),
            Map.entry("dfs.client.write.max-packets-in-flight", "20"),
            // Locate all blocks on opening. Later lookups go by path, and could find another file's blocks.
            Map.entry("dfs.client.read.prefetch.size", String.valueOf(2L << 30)),
            Map.entry("ipc.client.connect.max.retries", "2"),
            Map.entry("ipc.client.connect.max.retries.on.timeouts", "2"),
            // Completing a file or block waits for the DataNode's report, which arrives quickly, so poll after 10 ms
            // instead of 400 ms.
            Map.entry("dfs.client.block.write.locateFollowingBlock.initial.delay.ms", "10"),
            Map.entry("dfs.client.block.write.locateFollowingBlock.retries", "11"));

    private HadoopSettings() {}

    /** @param directory contains core-site.xml, hdfs-site.xml or both */
    static Configuration load(@Nullable Path directory) {
        Configuration configuration = new HdfsConfiguration();
        if (directory != null) {
            boolean core = addIfReadable(configuration, directory.resolve("core-site.xml"));
            boolean hdfs = addIfReadable(configuration, directory.resolve("hdfs-site.xml"));
            if (!core && !hdfs) {
                throw new StorageException(
                        Kind.BAD_REQUEST,
                        directory + " contains neither core-site.xml nor hdfs-site.xml; specify the Hadoop"
                                + " configuration directory");
            }
        }
        Map<String, String> overrides = new HashMap<>(DEFAULT_OVERRIDES);
        // An observer NameNode lags, and would report another node's new chunk as missing or too short.
        for (String service : configuration.getTrimmedStrings("dfs.nameservices")) {
            overrides.put("dfs.client.failover.observer.auto-msync-period." + service, "0ms");
        }
        overrides.forEach((name, value) -> {
            if (isDefault(configuration, name)) {
                configuration.set(name, value);
            }
        });
        // The storage closes its client itself; Hadoop's shutdown hook would do so before the last writes.
        configuration.setBoolean("fs.automatic.close", false);
        return configuration;
    }

    private static boolean addIfReadable(Configuration configuration, Path file) {
        boolean found = Files.isReadable(file);
        if (found) {
            configuration.addResource(new org.apache.hadoop.fs.Path(file.toUri()));
        }
        return found;
    }

    private static boolean isDefault(Configuration configuration, String name) {
        String[] sources = configuration.getPropertySources(name);
        return sources == null || sources.length == 0 || sources[sources.length - 1].endsWith("-default.xml");
    }
}
