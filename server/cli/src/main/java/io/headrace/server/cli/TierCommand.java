/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.session.CliHttpClient;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code headrace tier}. */
@Command(
        name = "tier",
        description = "Shows the long-term storage address, each node's backlog, and the cause of any delay.")
final class TierCommand implements Callable<Integer> {
    @Mixin
    private final ServerOptions connection = new ServerOptions();

    @Override
    public Integer call() {
        CliHttpClient http = connection.http();
        JsonObject health = http.get("/health");
        JsonArray nodes = health.getJsonObject("cluster", new JsonObject()).getJsonArray("nodes", new JsonArray());
        if (nodes.size() < 2) {
            connection.printer().show(describe(new OutputRow(), health));
            return ExitCode.OK;
        }
        List<OutputRow> rows = new ArrayList<>();
        for (Object node : nodes) {
            JsonObject other = http.get("/health?node=" + node);
            if (!node.equals(other.getJsonObject("cluster", new JsonObject()).getString("node"))) {
                throw CommandException.failed(other.getString(
                        "detail", "cannot query node " + node + ": pass a node with the gateway role as --http"));
            }
            rows.add(describe(new OutputRow().with("node", node), other));
        }
        connection.printer().list(rows, "no nodes");
        return ExitCode.OK;
    }

    private static OutputRow describe(OutputRow row, JsonObject health) {
        JsonObject tier = health.getJsonObject("longTermStorage");
        if (tier == null) {
            throw CommandException.failed(
                    "the server did not report its long-term storage status; check that its version"
                            + " matches this CLI");
        }
        Double ratio = tier.getDouble("compressionRatio");
        String problem = tier.getString("problem", "");
        return row.with("address", tier.getString("address"))
                .with("state", tier.getString("state"))
                .withBytes("logBytes", tier.getLong("logBytes"))
                .withBytes("waitingBytes", tier.getLong("waitingBytes"))
                .withBytes("mostWaitingBytes", tier.getLong("mostWaitingBytes"))
                .with("waitingSeconds", tier.getLong("waitingSeconds"))
                .with("writersWait", tier.getBoolean("writersWait"), yesNo(tier.getBoolean("writersWait", false)))
                .with("chunks", tier.getInteger("chunks"))
                .withBytes("inlineBytes", tier.getLong("inlineBytes"))
                .withBytes("retainedBytes", tier.getLong("retainedBytes"))
                .withBytes("obsoleteBytes", tier.getLong("obsoleteBytes"))
                .with("compressionRatio", ratio, ratio == null ? "-" : String.format(Locale.ROOT, "%.1f:1", ratio))
                .with("problem", problem, problem.isEmpty() ? "none" : problem);
    }

    private static String yesNo(boolean value) {
        return value ? "yes" : "no";
    }
}
