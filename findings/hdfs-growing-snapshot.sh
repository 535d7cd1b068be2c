#!/usr/bin/env bash
# HDFS: an open file keeps growing in earlier snapshots.
#
# Expected: a snapshot is a read-only point-in-time copy, as documented.
# Actual: the snapshot records an open file's last block but not its length. Later writes appear in the snapshot until the block
#   is full.
# Impact: a backup can contain logs newer than their index, and two reads of a snapshot differ. Close the files first, or enable
#   dfs.namenode.snapshot.capture.openfiles (off by default).
set -euo pipefail

version=3.5.0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-minicluster</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.io.InputStream;
import java.nio.file.Files;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.MiniDFSCluster;

public class Finding {
    public static void main(String[] args) throws Exception {
        Configuration configuration = new Configuration();
        configuration.set(MiniDFSCluster.HDFS_MINIDFS_BASEDIR, Files.createTempDirectory("hdfs").toString());
        MiniDFSCluster cluster = new MiniDFSCluster.Builder(configuration).numDataNodes(1).build();
        cluster.waitActive();
        DistributedFileSystem hdfs = cluster.getFileSystem();
        Path directory = new Path("/directory");
        hdfs.mkdirs(directory);
        hdfs.allowSnapshot(directory);

        FSDataOutputStream log = hdfs.create(new Path(directory, "log"));
        log.writeBytes("before ");
        log.hsync();
        Path inSnapshot = new Path(hdfs.createSnapshot(directory, "snapshot"), "log");
        String first = read(hdfs, inSnapshot);
        log.writeBytes("after");
        log.close();
        String second = read(hdfs, inSnapshot);

        System.out.println("file contents when the snapshot was taken: '" + first + "', after a later append: '" + second + "'");
        boolean reproduced = first.equals("before ") && second.equals("before after");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static String read(DistributedFileSystem hdfs, Path file) throws Exception {
        try (InputStream bytes = hdfs.open(file)) {
            return new String(bytes.readAllBytes());
        }
    }
}
JAVA
echo "HDFS $version"
timeout 240 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
