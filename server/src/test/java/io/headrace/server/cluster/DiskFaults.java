/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.DirectoryTrees;
import io.headrace.server.cluster.FaultType.Context;
import io.headrace.server.cluster.FaultType.Layer;
import io.headrace.server.cluster.FaultType.Steps;
import io.headrace.server.cluster.Workload.Work;
import io.headrace.testkit.disk.SmallDisk;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.process.TestMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Local disk faults on a single node, bookie or ZooKeeper server. */
final class DiskFaults {
    /** Prefix of the faults that mount file systems, which requires root. */
    static final String FULL = "full-";

    /** Suffix of the faults that suspend all nodes but not ZooKeeper, which requires separate roles. */
    static final String BEFORE_FAILOVER = "-before-failover";

    /** Headroom for data that a process writes while its disk is being shrunk. */
    private static final int SLACK_MIB = 20;

    /** Matches journals, entry logs and RocksDB files. */
    private static final Pattern DATA_FILE = Pattern.compile(".*\\.(txn|log|sst)|MANIFEST-.*");

    private interface DiskChange {
        /** Returns the change to make after the victim has been killed. */
        Work prepare(Context context, TestMember victim) throws Exception;
    }

    private DiskFaults() {}

    static List<FaultType> all() {
        List<FaultType> faults = new ArrayList<>();
        for (TestMember.Kind kind : TestMember.Kind.values()) {
            faults.add(afterCrash("wiped-" + kind, kind, DiskFaults::wipe));
            faults.add(afterCrash("rolled-back-" + kind, kind, DiskFaults::rollBack));
            faults.add(new FaultType(FULL + kind, Layer.of(kind), context -> fill(context, context.victim(kind))));
        }
        for (FileDamage damage : FileDamage.values()) {
            faults.add(afterCrash(damage + "-bookie-file", TestMember.Kind.BOOKIE, damageOneFile(damage)));
            faults.add(afterCrash(damage + "-rows", TestMember.Kind.NODE, damageAllFiles(damage)));
        }
        faults.add(beforeFailover("wiped-bookie", DiskFaults::wipe));
        faults.add(beforeFailover("rolled-back-bookie", DiskFaults::rollBack));
        return faults;
    }

    private static FaultType afterCrash(String name, TestMember.Kind kind, DiskChange change) {
        return new FaultType(name, Layer.of(kind), context -> {
            TestMember victim = context.victim(kind);
            Work damage = change.prepare(context, victim);
            return new Steps(
                    () -> {
                        context.cluster().process(victim).kill();
                        damage.run();
                    },
                    context.traffic()::awaitProgress,
                    () -> restart(context, victim));
        });
    }

    /** The nodes get no chance to replace the bookie, so they recover their open ledgers from the damaged disk. */
    private static FaultType beforeFailover(String name, DiskChange change) {
        return new FaultType(name + BEFORE_FAILOVER, Layer.CLUSTER, context -> {
            ObservedCluster cluster = context.cluster();
            TestMember bookie = context.victim(TestMember.Kind.BOOKIE);
            TestMember node = context.victim(TestMember.Kind.NODE);
            Work damage = change.prepare(context, bookie);
            StaleRegistration registration = new StaleRegistration(cluster, bookie);
            return new Steps(
                    () -> cluster.failOverAfter(() -> {
                        cluster.process(node).kill();
                        cluster.process(bookie).kill();
                        damage.run();
                        registration.keepIfWiped();
                        restart(context, bookie);
                    }),
                    context.traffic()::awaitProgress,
                    () -> {
                        registration.expire();
                        cluster.start(node);
                    });
        });
    }

    /** Starts a process. If a bookie rejects its directory, follows the advice in its error message. */
    private static void restart(Context context, TestMember victim) throws Exception {
        ObservedCluster cluster = context.cluster();
        cluster.launch(victim);
        ServerProcess process = cluster.process(victim);
        eventually(process, () -> !process.isAlive() || !process.output().isEmpty());
        if (victim.kind() == TestMember.Kind.BOOKIE && !process.isAlive()) {
            assertThat(process.toString()).contains("empty directory");
            context.note().accept("failed to start and was wiped");
            wipe(context, victim).run();
            cluster.launch(victim);
        }
        cluster.awaitServing(victim);
    }

    private static Work wipe(Context context, TestMember victim) {
        return () -> DirectoryTrees.delete(context.cluster().dataDirectory(victim));
    }

    private static Work rollBack(Context context, TestMember victim) throws Exception {
        ObservedCluster cluster = context.cluster();
        Path data = cluster.dataDirectory(victim);
        cluster.process(victim).signal("STOP");
        Path backup = DirectoryTrees.copy(data, cluster.directory().resolve("backup-of-" + victim));
        cluster.process(victim).signal("CONT");
        context.traffic().awaitProgress();
        return () -> {
            DirectoryTrees.restore(backup, data);
            DirectoryTrees.delete(backup);
        };
    }

    private static DiskChange damageOneFile(FileDamage damage) {
        return (context, victim) -> () -> {
            List<Path> files = dataFiles(context, victim);
            // Most files are small indexes, so half of the faults target the files that hold entries.
            List<Path> entries = files.stream()
                    .filter(file -> file.resolveSibling("").endsWith("current"))
                    .toList();
            Path file = context.anyOf(context.random().nextBoolean() ? entries : files);
            context.note()
                    .accept(context.cluster()
                            .dataDirectory(victim)
                            .relativize(file)
                            .toString());
            damage.apply(file, context.random());
        };
    }

    private static DiskChange damageAllFiles(FileDamage damage) {
        return (context, victim) -> () -> {
            List<Path> files = dataFiles(context, victim);
            context.note().accept(files.size() + " files");
            for (Path file : files) {
                damage.apply(file, context.random());
            }
        };
    }

    private static List<Path> dataFiles(Context context, TestMember victim) throws IOException {
        return DirectoryTrees.files(context.cluster().dataDirectory(victim)).stream()
                .filter(file -> DATA_FILE.matcher(file.getFileName().toString()).matches()
                        && file.toFile().length() > 0)
                .toList();
    }

    private static Steps fill(Context context, TestMember victim) {
        ObservedCluster cluster = context.cluster();
        SmallDisk disk = cluster.disk(victim);
        Path filler = disk.path().resolve("filler");
        return new Steps(
                () -> {
                    // Shrinking the disk first is much faster than filling all of it.
                    int freeMib = (int) (Files.getFileStore(disk.path()).getUsableSpace() >> 20);
                    disk.resize(ObservedCluster.DISK_MIB - freeMib + SLACK_MIB);
                    disk.fill(Files.createDirectory(filler).resolve("zeros"));
                },
                () -> {
                    context.traffic().runDuringOutage();
                    context.traffic().awaitProgress();
                },
                () -> {
                    DirectoryTrees.delete(filler);
                    disk.resize(ObservedCluster.DISK_MIB);
                    ServerProcess process = cluster.process(victim);
                    // BookKeeper and ZooKeeper exit, after an unknown delay, if they fail to write their journals.
                    switch (cluster.layout()
                            .membersOf(cluster.layout().processOf(victim))
                            .get(0)
                            .kind()) {
                        case NODE ->
                            assertThat(process.isAlive())
                                    .as("%s is running", victim)
                                    .isTrue();
                        case BOOKIE ->
                            cluster.awaitReplication(report -> !process.isAlive() || cluster.areAllWritable(report));
                        case ZOOKEEPER -> process.kill();
                    }
                    if (!process.isAlive()) {
                        context.note().accept("restarted");
                        restart(context, victim);
                    }
                });
    }
}
