/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.process.ProcessTree;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A Spark cluster with two workers. They use different host names because Spark never runs a speculative attempt on the
 * same host as the original.
 */
final class SparkCluster implements AutoCloseable {
    private final List<Process> workers = new ArrayList<>();
    private final Process manager;
    private final String master;

    /**
     * Starts the cluster.
     *
     * @param directory the directory for logs and executor files
     */
    SparkCluster(Path directory) throws IOException {
        int port = TestPorts.next();
        master = "spark://127.0.0.1:" + port;
        manager = SparkProcess.start(
                directory,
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
                    directory,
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
                    directory.resolve("work").toString(),
                    master));
        }
    }

    /** Returns the master URL. */
    String master() {
        return master;
    }

    /** Waits for a worker's executor to start and kills it. The worker then starts a replacement. */
    void killExecutor(int worker) {
        ProcessHandle executor = Flowable.interval(100, TimeUnit.MILLISECONDS)
                .concatMapStream(tick -> workers.get(worker).children())
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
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
