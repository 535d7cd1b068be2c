/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkSystemSetting;

/** Tests parsing of HDFS and S3 addresses. */
final class RemoteAddressTest {
    @TempDir
    Path temporary;

    @Test
    void opensValidAddresses() throws Exception {
        Path configuration = Files.createDirectory(temporary.resolve("conf"));
        Files.writeString(configuration.resolve("core-site.xml"), "<configuration/>");
        for (String address : new String[] {
            "hdfs://127.0.0.1:1/headrace",
            "hdfs://127.0.0.1:1/headrace/deep?conf=" + configuration,
            "s3://bucket?region=eu-west-1",
            "s3://bucket/some/prefix/?region=eu-west-1&path-style=true",
            "s3://bucket/prefix?endpoint=http://127.0.0.1:1",
            "S3://bucket/prefix?endpoint=https%3A%2F%2F127.0.0.1%3A1&path-style=false"
        }) {
            try (ChunkStorage storage = ChunkStorages.open(URI.create(address))) {
                assertThat(storage.traits().minimumWriteBytes()).as(address).isPositive();
            }
        }
    }

    @Test
    void rejectsInvalidAddresses() throws Exception {
        Path empty = Files.createDirectory(temporary.resolve("empty"));
        assertRejected("/var/lib/chunks", "must begin with file: or hdfs: or s3:");
        assertRejected("ftp://host/path", "must begin with file: or hdfs: or s3:");
        assertRejected("hdfs:///headrace", "hdfs://namenode:8020/headrace");
        assertRejected("hdfs://namenode:8020", "hdfs://namenode:8020/headrace");
        assertRejected("hdfs://namenode:8020/", "hdfs://namenode:8020/headrace");
        assertRejected("hdfs://namenode:8020/a?user=me", "supported parameters: block-mib, conf, keytab, principal");
        assertRejected("hdfs://namenode:8020/a?block-mib=0", "from 1 to 9999");
        assertRejected("hdfs://namenode:8020/a?principal=me", "both principal and keytab");
        assertRejected("hdfs://namenode:8020/a?principal=me&keytab=/k", "authentication is not kerberos");
        assertRejected("hdfs://127.0.0.1:1/a?conf=" + empty, "neither core-site.xml nor hdfs-site.xml");
        assertRejected("hdfs://no-such-name-service/a", "?conf=DIRECTORY");
        assertRejected("s3:bucket", "s3://bucket/prefix");
        assertRejected("s3://bucket?endpoint=127.0.0.1:9000", "http://host:port");
        assertRejected("s3://bucket?endpoint=ftp://host", "http://host:port");
        assertRejected("s3://bucket?path-style=maybe", "true or false");
        assertRejected("s3://bucket?region", "supported parameters: endpoint, path-style, region");
        assertRejected("s3://bucket?region=", "add ?region=NAME");
    }

    /** The AWS SDK's own message lists every region provider that it tried. */
    @Test
    void reportsMissingRegionConcisely() {
        assumeThat(System.getenv()).doesNotContainKeys("AWS_REGION", "AWS_PROFILE");
        String noMetadata = SdkSystemSetting.AWS_EC2_METADATA_DISABLED.property();
        System.setProperty(noMetadata, "true");
        try {
            assertThatThrownBy(() -> ChunkStorages.open(URI.create("s3://bucket/prefix")))
                    .isInstanceOf(StorageException.class)
                    .hasMessage("cannot determine the region for s3://bucket/prefix; add ?region=NAME to the"
                            + " address, or set AWS_REGION");
        } finally {
            System.clearProperty(noMetadata);
        }
    }

    private static void assertRejected(String address, String expectedMessage) {
        assertThatThrownBy(() -> ChunkStorages.open(URI.create(address)).close())
                .isInstanceOfSatisfying(
                        StorageException.class,
                        e -> assertThat(e.kind()).as(e.getMessage()).isEqualTo(StorageException.Kind.BAD_REQUEST))
                .hasMessageContaining(expectedMessage);
    }
}
