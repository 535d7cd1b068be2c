#!/usr/bin/env bash
# HDFS: reading an open file needs a second port of the DataNodes.
#
# Expected: a client that can write, sync and read a closed file through the NameNode and dfs.datanode.address can also read an open one.
# Actual: only for an open file does the client ask dfs.datanode.ipc.address for the length of the last block. If it cannot connect,
#   the read fails with CannotObtainBlockLengthException, which names neither that port nor the connection error.
# Impact: behind a firewall that omits the port, everything works until a log is read while it is being written.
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
import java.io.IOException;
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
        // Clients combine the data address's host with the IPC port, so they cannot reach this listener.
        configuration.set("dfs.datanode.ipc.address", "127.0.0.2:0");
        configuration.set("dfs.datanode.address", "127.0.0.1:0");
        configuration.set("dfs.datanode.http.address", "127.0.0.1:0");
        MiniDFSCluster cluster = new MiniDFSCluster.Builder(configuration).numDataNodes(1).checkDataNodeAddrConfig(true).build();
        DistributedFileSystem hdfs = cluster.getFileSystem();

        Path file = new Path("/log");
        FSDataOutputStream log = hdfs.create(file);
        log.writeBytes("synced");
        log.hsync();
        String open = read(hdfs, file);
        log.close();
        String closed = read(hdfs, file);

        System.out.println("while the file is open: " + open + "; after it was closed: " + closed);
        boolean reproduced = open.equals("CannotObtainBlockLengthException without a cause") && closed.equals("synced");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static String read(DistributedFileSystem hdfs, Path file) throws Exception {
        try (InputStream bytes = hdfs.open(file)) {
            return new String(bytes.readAllBytes());
        } catch (IOException e) {
            return e.getClass().getSimpleName() + (e.getCause() == null ? " without a cause" : ", caused by " + e.getCause());
        }
    }
}
JAVA
echo "HDFS $version"
timeout 240 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
