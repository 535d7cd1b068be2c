#!/usr/bin/env bash
# HDFS: the NameNode reports an open file's length as of the first sync.
#
# Expected: getFileStatus() counts all synced bytes or, as often claimed, none until the block is full.
# Actual: it returns the length at the block's first hsync(), although data from later syncs is readable.
# Impact: a test with one sync passes, but readers that rely on the length miss later data. Use
#   HdfsDataInputStream.getVisibleLength(), or sync with SyncFlag.UPDATE_LENGTH.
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

        Path file = new Path("/log");
        FSDataOutputStream log = hdfs.create(file);
        boolean reproduced = true;
        for (int synced = 100; synced <= 300; synced += 100) {
            log.write(new byte[100]);
            log.hsync();
            long reported = hdfs.getFileStatus(file).getLen();
            int read;
            try (InputStream bytes = hdfs.open(file)) {
                read = bytes.readAllBytes().length;
            }
            System.out.println("bytes synced " + synced + ", reported length " + reported + ", bytes read " + read);
            reproduced &= reported == 100 && read == synced;
        }
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }
}
JAVA
echo "HDFS $version"
timeout 240 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
