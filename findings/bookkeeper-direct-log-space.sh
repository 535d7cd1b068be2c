#!/usr/bin/env bash
# BookKeeper: with the direct I/O entry logger, deleting an entry log that has been read frees no disk space.
#
# Expected: dbStorage_directIOEntryLogger only changes how entry logs are written and read. As with the default logger, a log that
#   garbage collection removes is closed, and its space is returned.
# Actual: each thread that has read from the log keeps it open after removeEntryLog has returned true. The default logger keeps none.
# Impact: a bookie stays full although its directory looks empty. Each reading thread can pin as many logs as it has read buffers.
#   Requires Linux, and a temporary directory that supports direct I/O.
set -euo pipefail

version=4.18.2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.bookkeeper</groupId><artifactId>bookkeeper-server</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
echo '<Configuration><Loggers><Root level="off"/></Loggers></Configuration>' >log4j2.xml
cat >Finding.java <<'JAVA'
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.bookkeeper.bookie.LedgerDirsManager;
import org.apache.bookkeeper.bookie.storage.EntryLogger;
import org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.util.DiskChecker;

public class Finding {
    public static void main(String[] args) throws Exception {
        boolean reproduced = countOpenAfterDeletion(false) == 0 & countOpenAfterDeletion(true) == 1;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static int countOpenAfterDeletion(boolean isDirect) throws Exception {
        Path directory = Files.createTempDirectory("ledgers");
        Files.createDirectory(directory.resolve("current"));
        ServerConfiguration conf = new ServerConfiguration();
        conf.setLedgerDirNames(new String[] {directory.toString()});
        conf.setAdvertisedAddress("127.0.0.1").setAllowLoopback(true);
        conf.setProperty(DbLedgerStorage.WRITE_CACHE_MAX_SIZE_MB, 16);
        conf.setProperty(DbLedgerStorage.READ_AHEAD_CACHE_MAX_SIZE_MB, 16);
        conf.setEntryLogSizeLimit(1 << 20);
        conf.setProperty(DbLedgerStorage.DIRECT_IO_ENTRYLOGGER, isDirect);
        LedgerDirsManager directories = new LedgerDirsManager(conf, conf.getLedgerDirs(), new DiskChecker(0.999f, 0.99f));
        DbLedgerStorage storage = new DbLedgerStorage();
        storage.initialize(conf, null, directories, directories, NullStatsLogger.INSTANCE, ByteBufAllocator.DEFAULT);
        Object inner = storage.getLedgerStorageList().get(0);
        var getter = inner.getClass().getDeclaredMethod("getEntryLogger");
        getter.setAccessible(true);
        EntryLogger logger = (EntryLogger) getter.invoke(inner);

        // The second entry starts a new log, which completes the first.
        long first = logger.addEntry(1, Unpooled.wrappedBuffer(new byte[700_000]).setLong(0, 1).setLong(8, 0));
        logger.addEntry(1, Unpooled.wrappedBuffer(new byte[700_000]).setLong(0, 1).setLong(8, 1));
        logger.flush();
        logger.readEntry(1, 0, first).release();
        boolean isRemoved = logger.removeEntryLog(first >> 32);

        int open = 0;
        for (File descriptor : new File("/proc/self/fd").listFiles()) {
            String target = descriptor.exists() ? Files.readSymbolicLink(descriptor.toPath()).toString() : "";
            open += target.startsWith(directory.toString()) && target.endsWith(".log (deleted)") ? 1 : 0;
        }
        System.out.println(logger.getClass().getSimpleName() + ": removed " + isRemoved + ", deleted logs still open " + open);
        return open;
    }
}
JAVA
echo "BookKeeper $version"
timeout 120 java -XX:MaxDirectMemorySize=1g -Dlog4j2.configurationFile=log4j2.xml -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
