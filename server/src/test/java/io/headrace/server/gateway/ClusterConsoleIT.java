/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.gateway;

import io.headrace.server.ServerProcess;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the console of a cluster node lists all nodes and moves partitions between them. */
@Timeout(600)
final class ClusterConsoleIT {
    private static final String EVERYTHING_IN_PLACE = "All partitions are on their assigned nodes.";

    @TempDir
    Path temporary;

    @Test
    void aNodeGivesItsPartitionsAwayAndGetsThemBack() throws Exception {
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
                "--http-port",
                "0")) {
            String http = cluster.awaitReadyLine().getString("http").split(",", 2)[0];
            try (ConsoleView page = ConsoleView.open(temporary, URI.create("http://" + http))) {
                page.sees("3 of 3 ready");
                page.click("Servers");
                page.await(nodes("row.cells[1].innerText === 'ready' && row.cells[5].innerText.includes('serving')"));
                page.sees(EVERYTHING_IN_PLACE);
                page.look("cluster");

                page.click("Drain");
                page.await("[...document.querySelectorAll('tbody tr')].some(row => row.cells[4]?.innerText === '0'"
                        + " && row.cells[5].innerText === '')");
                page.sees(EVERYTHING_IN_PLACE);
                page.click("Undrain");
                page.await(nodes("row.cells[5].innerText.includes('serving')"));

                page.click("Run checks");
                page.sees("checks passed");
            }
        }
    }

    /** Returns a script that checks a condition on all three node rows. */
    private static String nodes(String condition) {
        return "document.querySelectorAll('tbody tr').length === 3 && [...document.querySelectorAll('tbody tr')].every(row => "
                + condition + ")";
    }
}
