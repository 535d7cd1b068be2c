/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.connector.ProcessTree;
import io.headrace.testkit.net.TestPorts;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A cluster of Spark with two workers. They know this machine by two names: Spark never runs a task a second time on the host where the
 * first attempt is still running.
 */
final class SparkCluster implements AutoCloseable {
    private final List<Process> workers = new ArrayList<>();
    private final Process manager;
    private final String master;

    /** @param folder for logs and the executors' files */
    SparkCluster(Path folder) throws IOException {
        int port = TestPorts.next();
        master = "spark://127.0.0.1:" + port;
        manager = SparkProcess.start(
                folder,
                List.of(),
                "org.apache.spark.deploy.master.Master",
                "--host",
                "127.0.0.1",
                "--port",
                String.valueOf(port),
                "--webui-port",
                "0");
        for (String host : List.of("127.0.0.1", "localhost")) {
            workers.add(SparkProcess.start(
                    folder,
                    List.of(),
                    "org.apache.spark.deploy.worker.Worker",
                    "--host",
                    host,
                    "--webui-port",
                    "0",
                    "--cores",
                    "2",
                    "--memory",
                    "1g",
                    "--work-dir",
                    folder.resolve("work").toString(),
                    master));
        }
    }

    /** Where drivers find it. */
    String master() {
        return master;
    }

    /** Kills the executor of a worker, as soon as it has one. The worker starts another one. */
    void killExecutor(int worker) {
        ProcessHandle executor = Flowable.interval(100, TimeUnit.MILLISECONDS)
                .concatMapStream(tick -> workers.get(worker).children())
                .timeout(2, TimeUnit.MINUTES)
                .blockingFirst();
        executor.destroyForcibly();
        executor.onExit().join();
    }

    @Override
    public void close() {
        workers.forEach(ProcessTree::kill);
        ProcessTree.kill(manager);
    }
}
