/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorageProvider;
import io.headrace.tiering.StorageAddress;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.hdfs.KerberosLogin.Keytab;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * Opens an HDFS directory as a storage:
 *
 * <pre>
 * hdfs://namenode:8020/headrace[?conf=/etc/hadoop/conf]
 *     conf: Hadoop configuration directory; defaults to $HADOOP_CONF_DIR
 *     principal, keytab: Kerberos principal and the path of its keytab; both or neither
 *     block-mib: block size of open chunks, 1 to 9999 MiB and at most dfs.blocksize; 16 by default
 * </pre>
 */
public final class HdfsProvider implements ChunkStorageProvider {
    private static final String CONF = "conf";
    private static final String PRINCIPAL = "principal";
    private static final String KEYTAB = "keytab";
    private static final String BLOCK_MIB = "block-mib";

    /** Fits a partition's largest write, and reserves one eighth as much quota as the HDFS default. */
    private static final String DEFAULT_BLOCK_MIB = "16";

    @Override
    public String scheme() {
        return "hdfs";
    }

    @Override
    public ChunkStorage open(URI address, StorageOptions options) {
        Map<String, String> parameters = StorageAddress.parameters(address, Set.of(CONF, PRINCIPAL, KEYTAB, BLOCK_MIB));
        String authority = address.getAuthority();
        String path = address.getPath();
        if (authority == null || path == null || path.length() < 2) {
            throw StorageAddress.invalid(
                    address, "specify a NameNode and a directory, as in hdfs://namenode:8020/headrace");
        }
        String conf = parameters.getOrDefault(CONF, System.getenv("HADOOP_CONF_DIR"));
        URI directory = URI.create("hdfs://" + authority + address.getRawPath());
        String blockMib = parameters.getOrDefault(BLOCK_MIB, DEFAULT_BLOCK_MIB);
        if (!blockMib.matches("[1-9][0-9]{0,3}")) {
            throw StorageAddress.invalid(address, BLOCK_MIB + " must be a number from 1 to 9999, got " + blockMib);
        }
        Configuration settings = HadoopSettings.load(conf == null ? null : Path.of(conf));
        KerberosLogin.ensureLoggedIn(settings, keytab(address, parameters));
        return HdfsChunkStorage.open(directory, settings, Long.parseLong(blockMib) << 20, options);
    }

    private static @Nullable Keytab keytab(URI address, Map<String, String> parameters) {
        String principal = parameters.getOrDefault(PRINCIPAL, "");
        String file = parameters.getOrDefault(KEYTAB, "");
        if (principal.isEmpty() != file.isEmpty()) {
            throw StorageAddress.invalid(address, "specify both principal and keytab, or neither");
        }
        return file.isEmpty() ? null : new Keytab(principal, Path.of(file));
    }
}
