#!/usr/bin/env bash
# Hadoop: on file://, a sync succeeds without writing anything.
#
# Expected: hsync() on a local file is an fsync, at least as strong as on HDFS.
# Actual: the local file system buffers partial checksum chunks. hsync() succeeds, but the file stays empty until more is written
#   or it is closed.
# Impact: a write-ahead log on file:// loses acknowledged data when the process is killed. Check hasCapability("hsync"), which
#   returns false here. The underlying raw file system does write.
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
    <dependency><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-runtime</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.nio.file.Files;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;

public class Finding {
    public static void main(String[] args) throws Exception {
        LocalFileSystem local = FileSystem.getLocal(new Configuration());
        long checked = lengthAfterSync(local, "LocalFileSystem (the default for file://)");
        long raw = lengthAfterSync(local.getRawFileSystem(), "RawLocalFileSystem");
        boolean reproduced = checked == 0 && raw == 100;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static long lengthAfterSync(FileSystem files, String name) throws Exception {
        java.nio.file.Path file = Files.createTempDirectory("local").resolve("log");
        try (FSDataOutputStream log = files.create(new Path(file.toUri()))) {
            log.write(new byte[100]);
            log.hsync();
            long length = Files.size(file);
            System.out.println(name + ": 100 bytes written and synced, file length " + length);
            return length;
        }
    }
}
JAVA
echo "Hadoop client $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
