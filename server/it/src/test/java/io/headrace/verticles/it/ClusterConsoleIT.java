/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import io.headrace.testkit.process.ServerProcess;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the console of a cluster node lists all nodes and moves partitions between them. */
@Tag("long")
final class ClusterConsoleIT {
    private static final String BALANCED_MESSAGE = "All partitions are on their assigned nodes.";

    @TempDir
    Path temporary;

    @Test
    void drainsAndRestoresNode() throws Exception {
        try (ServerProcess cluster = ServerProcess.start(
                temporary,
                "cluster",
                "start",
                "--data",
                temporary.resolve("data").toString(),
                "--controller-port",
                "0",
                "--store-port",
                "0",
                "--cluster-manager",
                "zookeeper",
                "--http-port",
                "0")) {
            String http = cluster.awaitReady().http().split(",", 2)[0];
            try (ConsoleDriver page = ConsoleDriver.open(temporary, URI.create("http://" + http))) {
                page.awaitText("3 of 3 ready");
                page.click("Servers");
                page.await(allNodesMatch(
                        "row.cells[1].innerText === 'ready' && row.cells[5].innerText.includes('serving')"));
                page.awaitText(BALANCED_MESSAGE);
                page.verifyView("cluster");

                page.click("Drain");
                page.await("[...document.querySelectorAll('tbody tr')].some(row => row.cells[4]?.innerText === '0'"
                        + " && row.cells[5].innerText === '')");
                page.awaitText(BALANCED_MESSAGE);
                page.awaitText("was drained or stopped");
                page.click("Undrain");
                page.await(allNodesMatch("row.cells[5].innerText.includes('serving')"));

                page.click("Run checks");
                page.awaitText("checks passed");
            }
        }
    }

    /** Returns a script that checks a condition on all three node rows. */
    private static String allNodesMatch(String condition) {
        return "document.querySelector('tbody')?.rows.length === 3 && [...document.querySelector('tbody').rows].every(row => "
                + condition + ")";
    }
}
