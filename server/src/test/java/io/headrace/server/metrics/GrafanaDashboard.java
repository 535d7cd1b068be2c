/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.metrics;

import static io.headrace.server.metrics.PromQl.max;
import static io.headrace.server.metrics.PromQl.quantile;
import static io.headrace.server.metrics.PromQl.rate;
import static io.headrace.server.metrics.PromQl.rateBy;
import static io.headrace.server.metrics.PromQl.sum;
import static io.headrace.server.metrics.PromQl.value;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/** Generates the Grafana dashboard. */
public final class GrafanaDashboard {
    private static final int COLUMNS = 3;
    private static final int WIDTH = 24 / COLUMNS;
    private static final int HEIGHT = 8;
    private static final String NODE = "{{instance}}";

    private record Row(String title, List<Panel> panels) {}

    /** @param unit the Grafana unit ID */
    private record Panel(String title, String unit, List<Line> lines) {
        Panel(String title, String unit, Line... lines) {
            this(title, unit, List.of(lines));
        }
    }

    private record Line(String query, String legend) {
        Line(String query) {
            this(query, NODE);
        }
    }

    private static final List<Row> ROWS = List.of(
            new Row(
                    "Clients",
                    List.of(
                            new Panel("Events written", "cps", new Line(rate(Metric.STORE_EVENTS))),
                            new Panel("Bytes written", "Bps", new Line(rate(Metric.STORE_APPENDED_BYTES))),
                            new Panel("Bytes read", "Bps", new Line(rate(Metric.STORE_READ_BYTES))),
                            new Panel("Segment store connections", "short", new Line(value(Metric.STORE_CONNECTIONS))),
                            new Panel(
                                    "Rejected segment store requests",
                                    "cps",
                                    new Line(rateBy(Metric.STORE_REJECTIONS, "reply"), "{{reply}}")),
                            new Panel(
                                    "Connections closed on error",
                                    "cps",
                                    new Line(rate(Metric.STORE_CONNECTION_ERRORS))),
                            new Panel("Controller calls", "cps", new Line(rate(Metric.CONTROLLER_CALLS))),
                            new Panel(
                                    "Failed controller calls",
                                    "cps",
                                    new Line(rateBy(Metric.CONTROLLER_FAILURES, "status"), "{{status}}")),
                            new Panel("Connection pauses", "cps", new Line(rate(Metric.STORE_PAUSES))),
                            new Panel(
                                    "Reader group lag (bytes)",
                                    "bytes",
                                    new Line(value(Metric.READER_GROUP_UNREAD_BYTES), "{{group}}")),
                            new Panel(
                                    "Reader group lag (time)",
                                    "s",
                                    new Line(value(Metric.READER_GROUP_LAG_SECONDS), "{{group}}")),
                            new Panel("Mirror lag", "s", new Line(value(Metric.MIRROR_LAG_SECONDS), "{{stream}}")),
                            new Panel(
                                    "HTTP responses",
                                    "cps",
                                    new Line(rateBy(Metric.HTTP_RESPONSES, "class"), "{{class}}")))),
            new Row(
                    "Partitions and logs",
                    List.of(
                            new Panel(
                                    "Log append latency",
                                    "s",
                                    new Line(quantile(0.5, Metric.LOG_APPEND_SECONDS), "median " + NODE),
                                    new Line(quantile(0.99, Metric.LOG_APPEND_SECONDS), "p99 " + NODE)),
                            new Panel(
                                    "Bookie latency",
                                    "s",
                                    new Line(
                                            "max by (address) (" + value(Metric.BOOKIE_PROBE_SECONDS) + ")",
                                            "{{address}}")),
                            new Panel("Disk latency", "s", new Line(value(Metric.DISK_SYNC_SECONDS))),
                            new Panel("Log throughput", "Bps", new Line(rate(Metric.LOG_APPENDED_BYTES))),
                            new Panel("Frames in flight", "short", new Line(sum(Metric.LOG_PENDING_FRAMES))),
                            new Panel("Serving partitions", "short", new Line(sum(Metric.PARTITION_SERVING))),
                            new Panel(
                                    "Last recovery duration",
                                    "s",
                                    new Line(value(Metric.PARTITION_RECOVERY_SECONDS), "{{partition}} " + NODE)),
                            new Panel("Held outputs", "short", new Line(sum(Metric.PARTITION_HELD_OUTPUTS))),
                            new Panel(
                                    "Stream metadata heap usage",
                                    "percentunit",
                                    new Line(value(Metric.PARTITION_HEAP_RATIO), "{{partition}} " + NODE)))),
            new Row(
                    "Long-term storage",
                    List.of(
                            new Panel("Backlog size", "bytes", new Line(sum(Metric.STORAGE_BACKLOG_BYTES))),
                            new Panel("Backlog age", "s", new Line(max(Metric.STORAGE_BACKLOG_AGE_SECONDS))),
                            new Panel("Chunks", "short", new Line(sum(Metric.STORAGE_CHUNKS))),
                            new Panel(
                                    "Compression ratio",
                                    "short",
                                    new Line(
                                            rateBy(Metric.COMPRESSION_INPUT_BYTES, "destination") + " / "
                                                    + rateBy(Metric.COMPRESSION_OUTPUT_BYTES, "destination"),
                                            "{{destination}}")),
                            new Panel("Retained journal files", "bytes", new Line(sum(Metric.STORAGE_RETAINED_BYTES))),
                            new Panel(
                                    "Obsolete data in retained files",
                                    "bytes",
                                    new Line(sum(Metric.STORAGE_OBSOLETE_BYTES))),
                            new Panel("Corrupt or missing data", "bytes", new Line(sum(Metric.STORAGE_DAMAGED_BYTES))),
                            new Panel("Scrubber reads", "Bps", new Line(rate(Metric.SCRUB_BYTES))),
                            new Panel(
                                    "Scrubber passes",
                                    "cps",
                                    new Line(rate(Metric.SCRUB_PASSES), "completed " + NODE),
                                    new Line(rate(Metric.SCRUB_FAILURES), "failed " + NODE)),
                            new Panel(
                                    "Storage calls",
                                    "cps",
                                    new Line(rateBy(Metric.STORAGE_CALLS, "operation"), "{{operation}}"),
                                    new Line(rateBy(Metric.STORAGE_CALLS, "outcome"), "{{outcome}}")),
                            new Panel(
                                    "Storage call latency",
                                    "s",
                                    new Line(quantile(0.5, Metric.STORAGE_CALL_SECONDS), "median " + NODE),
                                    new Line(quantile(0.99, Metric.STORAGE_CALL_SECONDS), "p99 " + NODE)),
                            new Panel(
                                    "Storage reads",
                                    "cps",
                                    new Line(rate(Metric.STORAGE_CACHE_HITS), "cache hits " + NODE),
                                    new Line(rate(Metric.STORAGE_CACHE_MISSES), "cache misses " + NODE)))),
            new Row(
                    "Nodes",
                    List.of(
                            new Panel("Ready", "short", new Line(value(Metric.NODE_READY))),
                            new Panel("Event loop lag", "s", new Line(max(Metric.LOOP_LAG_SECONDS))),
                            new Panel("Frame cache size", "bytes", new Line(sum(Metric.PARTITION_CACHE_BYTES))),
                            new Panel(
                                    "Heap",
                                    "bytes",
                                    new Line("sum by (instance) (jvm_memory_used_bytes{area=\"heap\"})")),
                            new Panel("CPU", "percentunit", new Line("process_cpu_usage")),
                            new Panel("Log disk free space", "bytes", new Line(value(Metric.LOG_DISK_FREE_BYTES))),
                            new Panel(
                                    "Inter-node commands",
                                    "cps",
                                    new Line(rate(Metric.BUS_SENT), "sent " + NODE),
                                    new Line(rate(Metric.BUS_DELAYED), "delayed " + NODE),
                                    new Line(rate(Metric.BUS_DROPPED), "dropped " + NODE)),
                            new Panel("Unreachable nodes", "short", new Line(value(Metric.CLUSTER_UNREACHABLE_NODES))),
                            new Panel(
                                    "Clock offset from ZooKeeper",
                                    "s",
                                    new Line(value(Metric.CLUSTER_CLOCK_OFFSET_SECONDS))))));

    private GrafanaDashboard() {}

    /** Returns the dashboard as JSON for import into Grafana. */
    public static String json() {
        JsonArray panels = new JsonArray();
        int y = 0;
        for (Row row : ROWS) {
            panels.add(new JsonObject()
                    .put("type", "row")
                    .put("title", row.title())
                    .put("gridPos", gridPosition(0, y, 24, 1)));
            y++;
            for (int i = 0; i < row.panels().size(); i++) {
                panels.add(panel(row.panels().get(i), i % COLUMNS * WIDTH, y + i / COLUMNS * HEIGHT));
            }
            y += (row.panels().size() + COLUMNS - 1) / COLUMNS * HEIGHT;
        }
        return new JsonObject()
                        .put("title", "Headrace")
                        .put("uid", "headrace")
                        .put("schemaVersion", 39)
                        .put("editable", true)
                        .put("refresh", "10s")
                        .put("time", new JsonObject().put("from", "now-1h").put("to", "now"))
                        .put(
                                "templating",
                                new JsonObject()
                                        .put(
                                                "list",
                                                new JsonArray()
                                                        .add(new JsonObject()
                                                                .put("name", "source")
                                                                .put("type", "datasource")
                                                                .put("query", "prometheus"))))
                        .put("panels", panels)
                        .encodePrettily()
                + "\n";
    }

    private static JsonObject panel(Panel panel, int x, int y) {
        JsonArray targets = new JsonArray();
        for (int i = 0; i < panel.lines().size(); i++) {
            Line line = panel.lines().get(i);
            targets.add(new JsonObject()
                    .put("refId", String.valueOf((char) ('A' + i)))
                    .put("expr", line.query())
                    .put("legendFormat", line.legend()));
        }
        return new JsonObject()
                .put("type", "timeseries")
                .put("title", panel.title())
                .put("datasource", new JsonObject().put("type", "prometheus").put("uid", "${source}"))
                .put("gridPos", gridPosition(x, y, WIDTH, HEIGHT))
                .put(
                        "fieldConfig",
                        new JsonObject()
                                .put(
                                        "defaults",
                                        new JsonObject()
                                                .put("unit", panel.unit())
                                                .put("min", null)))
                .put("targets", targets);
    }

    private static JsonObject gridPosition(int x, int y, int width, int height) {
        return new JsonObject().put("x", x).put("y", y).put("w", width).put("h", height);
    }
}
