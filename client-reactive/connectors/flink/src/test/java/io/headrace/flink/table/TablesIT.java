/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import static io.headrace.connector.SecondBoundary.awaitNextSecond;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.EventWriter;
import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.connector.ConnectorLogCapture;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.SecretScanner;
import io.headrace.flink.FlinkJobUtils;
import io.headrace.testkit.oidc.OpenIdProvider;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.commons.io.FileUtils;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ExternalizedCheckpointRetention;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.testutils.MiniClusterResourceConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.PlanReference;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.test.junit5.MiniClusterExtension;
import org.apache.flink.types.Row;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests SQL statements with password and token authentication. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TablesIT {
    @RegisterExtension
    static final MiniClusterExtension FLINK = new MiniClusterExtension(new MiniClusterResourceConfiguration.Builder()
            .setNumberTaskManagers(1)
            .setNumberSlotsPerTaskManager(4)
            .build());

    /** Created manually because Flink's extension prevents other extensions from resolving parameters. */
    private final Path directory = Files.createTempDirectory("headrace");

    private final OpenIdProvider provider = new OpenIdProvider("key");
    private final HeadraceServer server;
    private final HeadraceClient client;
    private final String password;

    TablesIT() throws IOException, GeneralSecurityException {
        server = HeadraceServer.startSecured(provider, directory, "--watermark-period", "1s");
        password = Files.readString(Path.of(server.readyField("passwordFile"))).strip();
        client = server.connectAsAdministrator();
        var unused = client.administration().createScope("shop").blockingGet();
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        server.close();
        provider.close();
        FileUtils.deleteDirectory(directory.toFile());
    }

    @Test
    void writesInsertedRowsAsEvents() throws Exception {
        StreamName stream = createStream("orders");
        StreamTableEnvironment sql = environment();
        sql.executeSql("CREATE TABLE orders (customer STRING, amount INT) DISTRIBUTED BY HASH(customer) WITH ("
                + options(stream) + ", 'sink.delivery-guarantee' = 'exactly-once')");
        String insertion = "INSERT INTO orders VALUES ('ann', 1), ('bob', 2), ('ann', 3)";
        assertThat(sql.explainSql(insertion)).contains("orders").doesNotContain(password);
        sql.executeSql(insertion).await();
        assertThat(read(stream))
                .containsExactlyInAnyOrder(
                        "{\"customer\":\"ann\",\"amount\":1}",
                        "{\"customer\":\"bob\",\"amount\":2}",
                        "{\"customer\":\"ann\",\"amount\":3}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"at-least-once", "exactly-once"})
    void copiesKeysTimestampsAndHeaders(String guarantee) throws Exception {
        StreamName from = new StreamName("shop", guarantee + "-records-from");
        StreamName to = new StreamName("shop", guarantee + "-records-to");
        List<StreamRecord<String>> records = List.of(
                StreamRecord.of("{\"n\":1}").withTimestamp(Instant.ofEpochMilli(1001)),
                StreamRecord.of("{\"n\":2}")
                        .withTimestamp(Instant.ofEpochMilli(2002))
                        .withKey("ann")
                        .withHeaders(List.of(Header.of("source", "web"), Header.ofNull("none"))));
        StreamTableEnvironment sql = environment();
        for (StreamName stream : List.of(from, to)) {
            client.administration()
                    .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS))
                    .ignoreElement()
                    .blockingAwait();
            sql.executeSql("CREATE TABLE `" + stream.name() + "` (n INT, `routing-key` STRING METADATA,"
                    + " `key` BYTES METADATA VIRTUAL, `timestamp` TIMESTAMP_LTZ(3) METADATA,"
                    + " headers MAP<STRING, BYTES> METADATA) WITH (" + options(stream)
                    + ", 'scan.bounded.mode' = 'latest-offset', 'sink.delivery-guarantee' = '" + guarantee + "')");
        }
        client.writer(from, Serializers.utf8())
                .writeAll(Flowable.fromIterable(records).startWithItem(StreamRecord.tombstone()))
                .blockingAwait();

        sql.executeSql("INSERT INTO `" + to.name() + "` SELECT n, `routing-key`, `timestamp`, headers FROM `"
                        + from.name() + "`")
                .await();
        assertThat(rows(sql, "(SELECT n, `key` FROM `" + from.name() + "`)"))
                .containsExactly("+I[1, null]", "+I[2, [97, 110, 110]]");

        assertThat(client.reader(to, Serializers.utf8())
                        .events()
                        .take(2)
                        .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                        .map(StreamRecord::from)
                        .toList()
                        .blockingGet())
                .containsExactlyInAnyOrderElementsOf(records);
    }

    @ParameterizedTest
    @ValueSource(strings = {"password", "token"})
    void keepsSecretsOutOfPlansCheckpointsSavepointsAndLogs(String secret) throws Exception {
        StreamName from = createStream(secret + "-from");
        StreamName to = createStream(secret + "-to");
        String token = provider.token("job", HeadraceServer.ROLE);
        String[] secrets = SecretScanner.searchTerms(server.readyField("user"), password, token);
        String login = secret.equals("token")
                ? "'token-file' = '" + Files.writeString(directory.resolve("token"), token + "\n") + "'"
                : login();
        Path checkpoints = directory.resolve(secret + "-checkpoints");
        Path savepoints = directory.resolve(secret + "-savepoints");
        Configuration settings = new Configuration();
        settings.set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofMillis(200));
        settings.set(
                CheckpointingOptions.CHECKPOINTS_DIRECTORY, checkpoints.toUri().toString());
        settings.set(
                CheckpointingOptions.EXTERNALIZED_CHECKPOINT_RETENTION,
                ExternalizedCheckpointRetention.RETAIN_ON_CANCELLATION);
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            StreamTableEnvironment sql =
                    StreamTableEnvironment.create(StreamExecutionEnvironment.getExecutionEnvironment(settings));
            sql.executeSql("CREATE TABLE pages (page STRING) WITH (" + options(from, login) + ")");
            sql.executeSql("CREATE TABLE copies (page STRING) WITH (" + options(to, login)
                    + ", 'sink.delivery-guarantee' = 'exactly-once')");
            String insertion = "INSERT INTO copies SELECT * FROM pages";
            assertThat(sql.compilePlanSql(insertion).asJsonString())
                    .contains(from.toString())
                    .doesNotContain(secrets);
            write(from, "{\"page\":\"home\"}");
            JobClient job = sql.executeSql(insertion).getJobClient().orElseThrow();
            try {
                eventually(() -> !read(to).isEmpty());
                FlinkJobUtils.savepoint(job, savepoints);
            } finally {
                FlinkJobUtils.cancel(job);
            }
            assertThat(logged.text()).contains(from.toString()).doesNotContain(secrets);
        }
        assertThat(read(to)).containsExactly("{\"page\":\"home\"}");
        assertThat(SecretScanner.readAllFiles(checkpoints))
                .contains(from.toString())
                .doesNotContain(secrets);
        assertThat(SecretScanner.readAllFiles(savepoints))
                .contains(from.toString())
                .doesNotContain(secrets);
        assertThat(server.readLog()).doesNotContain(secrets);
    }

    @Test
    void routesRowsByMetadataColumns() throws Exception {
        StreamName defaultStream = createStream("usual");
        StreamName other = createStream("other");
        StreamTableEnvironment sql = environment();
        sql.executeSql("CREATE TABLE notes (text STRING, target STRING METADATA FROM 'stream',"
                + " topic STRING METADATA FROM 'routing-key') WITH (" + options(defaultStream) + ")");
        sql.executeSql("INSERT INTO notes VALUES ('a', CAST(NULL AS STRING), 'x'), ('b', 'shop/other', 'x')")
                .await();
        assertThat(read(defaultStream)).containsExactly("{\"text\":\"a\"}");
        assertThat(read(other)).containsExactly("{\"text\":\"b\"}");
    }

    /** Flink adds an operator in front of the sink if the rows have a time attribute. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsKeyOrderWithSinkParallelism(boolean hasTimeAttribute) throws Exception {
        int rows = 400;
        StreamName from = createStream("unsorted-" + hasTimeAttribute);
        StreamName to = createStream("sorted-" + hasTimeAttribute);
        client.writer(from, Serializers.utf8())
                .writeAll(
                        Flowable.range(0, rows)
                                .map(n -> "{\"k\":\"k" + n % 20 + "\",\"n\":" + n + ",\"t\":\"2026-01-01 10:10:00\"}"),
                        row -> new JsonObject(row).getString("k"))
                .blockingAwait();
        String columns = "(k STRING, n INT, t TIMESTAMP(3)";
        StreamTableEnvironment sql = environment();
        sql.executeSql("CREATE TABLE i " + columns + (hasTimeAttribute ? ", WATERMARK FOR t AS t" : "") + ") WITH ("
                + options(from) + ", 'scan.bounded.mode' = 'latest-offset')");
        sql.executeSql("CREATE TABLE o " + columns + ") DISTRIBUTED BY HASH(k) WITH (" + options(to)
                + ", 'sink.parallelism' = '3', 'sink.delivery-guarantee' = 'exactly-once')");
        sql.executeSql("INSERT INTO o SELECT * FROM i").await();

        Map<String, List<Integer>> byKey = new TreeMap<>();
        for (String event : read(to)) {
            JsonObject row = new JsonObject(event);
            byKey.computeIfAbsent(row.getString("k"), key -> new ArrayList<>()).add(row.getInteger("n"));
        }
        assertThat(byKey)
                .hasSize(20)
                .allSatisfy(
                        (key, numbers) -> assertThat(numbers).hasSize(rows / 20).isSorted());
    }

    @Test
    void writesWindowAggregates() throws Exception {
        StreamName purchases = createStream("purchases");
        StreamName totals = createStream("totals");
        write(purchases, "{\"customer\":\"ann\",\"amount\":1,\"at\":\"2026-01-01 10:10:00\"}");
        write(purchases, "{\"customer\":\"ann\",\"amount\":2,\"at\":\"2026-01-01 10:50:00\"}");
        write(purchases, "{\"customer\":\"ann\",\"amount\":4,\"at\":\"2026-01-01 11:10:00\"}");
        StreamTableEnvironment sql = environment();
        sql.executeSql("CREATE TABLE purchases (customer STRING, amount INT, `at` TIMESTAMP(3),"
                + " WATERMARK FOR `at` AS `at`) WITH (" + options(purchases)
                + ", 'scan.bounded.mode' = 'latest-offset')");
        sql.executeSql("CREATE TABLE totals (customer STRING, total INT) WITH (" + options(totals) + ")");
        sql.executeSql("INSERT INTO totals SELECT customer, SUM(amount) FROM"
                        + " TABLE(TUMBLE(TABLE purchases, DESCRIPTOR(`at`), INTERVAL '1' HOUR))"
                        + " GROUP BY customer, window_start, window_end")
                .await();
        assertThat(read(totals))
                .containsExactlyInAnyOrder("{\"customer\":\"ann\",\"total\":3}", "{\"customer\":\"ann\",\"total\":4}");
    }

    @Test
    void closesWindowsOnWriterWatermarks() {
        StreamName clicks = createStream("clicks");
        StreamName counts = createStream("counts");
        StreamTableEnvironment sql = environment();
        sql.executeSql("CREATE TABLE clicks (`at` TIMESTAMP(3), WATERMARK FOR `at` AS SOURCE_WATERMARK()) WITH ("
                + options(clicks) + ")");
        sql.executeSql("CREATE TABLE counts (`hour` BIGINT, clicks BIGINT) WITH (" + options(counts) + ")");
        JobClient job = sql.executeSql("INSERT INTO counts SELECT HOUR(window_start), COUNT(*) FROM"
                        + " TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(`at`), INTERVAL '1' HOUR))"
                        + " GROUP BY window_start, window_end")
                .getJobClient()
                .orElseThrow();
        try {
            EventWriter<String> writer = client.writer(clicks, Serializers.utf8());
            click(writer, "10:10", "11:10", "13:10");
            writer.noteTime(Instant.parse("2026-01-01T11:00:00Z")).blockingAwait();
            eventually(() -> !read(counts).isEmpty());
            // This event would be late if watermarks were derived from event timestamps.
            click(writer, "11:20");
            writer.noteTime(Instant.parse("2026-01-01T12:00:00Z")).blockingAwait();
            eventually(() -> read(counts).size() > 1);
            assertThat(read(counts))
                    .containsExactlyInAnyOrder("{\"hour\":10,\"clicks\":10}", "{\"hour\":11,\"clicks\":20}");
        } finally {
            FlinkJobUtils.cancel(job);
        }
    }

    /** Writes ten events per timestamp, with keys that cover all segments. */
    private static void click(EventWriter<String> writer, String... times) {
        for (String time : times) {
            for (int key = 0; key < 10; key++) {
                writer.write("key" + key, "{\"at\":\"2026-01-01 " + time + ":00\"}")
                        .ignoreElement()
                        .blockingAwait();
            }
        }
    }

    /**
     * The plan copies large orders, with their stream name, exactly once. Only the connection settings are
     * placeholders.
     */
    @Test
    void runsPlanCompiledByFirstRelease() throws Exception {
        StreamName from = createStream("planned-from");
        StreamName to = createStream("planned-to");
        write(from, "{\"customer\":\"ann\",\"amount\":30}");
        write(from, "{\"customer\":\"bob\",\"amount\":7}");
        String plan = Files.readString(Path.of("src/test/resources/0.1.0/plan.json"))
                .replace("tls://controller:9090", server.controller())
                .replace("USER", server.readyField("user"))
                .replace("PASSWORD_FILE", server.readyField("passwordFile"))
                .replace("TRUST", server.readyField("trust"));
        environment().executePlan(PlanReference.fromJsonString(plan)).await();
        eventually(() -> !read(to).isEmpty());
        assertThat(read(to)).containsExactly("{\"customer\":\"ann\",\"amount\":30,\"origin\":\"shop/planned-from\"}");
    }

    @Test
    void exposesEventPositionAsMetadata() throws Exception {
        StreamName stream = createStream("visits");
        write(stream, "{\"page\":\"home\"}");
        StreamTableEnvironment sql = environment();
        sql.executeSql("CREATE TABLE visits (page STRING, `stream` STRING METADATA VIRTUAL,"
                + " `segment` BIGINT METADATA VIRTUAL, `offset` BIGINT METADATA VIRTUAL,"
                + " pointer BYTES METADATA FROM 'event-pointer' VIRTUAL) WITH (" + options(stream)
                + ", 'scan.bounded.mode' = 'latest-offset')");
        List<Row> rows = new ArrayList<>();
        sql.executeSql("SELECT * FROM visits").collect().forEachRemaining(rows::add);
        assertThat(rows).hasSize(1);
        Row row = rows.get(0);
        assertThat(row.getField("page")).isEqualTo("home");
        assertThat(row.getField("stream")).isEqualTo("shop/visits");
        assertThat(row.getField("segment")).isIn(0L, 1L);
        assertThat(row.getField("offset")).isEqualTo(0L);
        assertThat((byte[]) row.getField("pointer")).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"csv", "avro"})
    void supportsCsvAndAvro(String name) throws Exception {
        StreamTableEnvironment sql = environment();
        sql.executeSql("CREATE TABLE stock (item STRING, pieces INT, price DECIMAL(6, 2)) WITH ("
                + options(createStream(name)).replace("'json'", "'" + name + "'")
                + ", 'scan.bounded.mode' = 'latest-offset')");
        sql.executeSql("INSERT INTO stock VALUES ('nail, long', 100, 0.05), ('saw', 3, 23.5)")
                .await();
        assertThat(rows(sql, "stock")).containsExactlyInAnyOrder("+I[nail, long, 100, 0.05]", "+I[saw, 3, 23.50]");
    }

    @Test
    void honorsStartupAndBoundedModes() throws Exception {
        StreamName stream = createStream("log");
        write(stream, "{\"page\":\"a\"}");
        StreamCut cut = client.administration().tail(stream).blockingGet();
        client.readerGroups("shop")
                .create("readers", ReaderGroupConfiguration.of(stream))
                .ignoreElement()
                .blockingAwait();
        String between = String.valueOf(awaitNextSecond().toEpochMilli());
        write(stream, "{\"page\":\"b\"}");
        StreamTableEnvironment sql = environment();
        sql.executeSql("CREATE TABLE log (page STRING) WITH (" + options(stream)
                + ", 'scan.bounded.mode' = 'latest-offset', 'scan.key-order' = 'false')");
        String cutText = cut.toText();
        assertThat(rows(sql, "log")).hasSize(2);
        assertThat(rows(sql, hints("startup", "latest-offset", "", ""))).isEmpty();
        assertThat(rows(sql, hints("startup", "timestamp", "timestamp-millis", between)))
                .containsExactly("+I[b]");
        assertThat(rows(sql, hints("startup", "specific-offsets", "specific-offsets", cutText)))
                .containsExactly("+I[b]");
        assertThat(rows(sql, hints("startup", "group-offsets", "group", "shop/readers")))
                .hasSize(2);
        assertThat(rows(sql, hints("bounded", "timestamp", "timestamp-millis", between)))
                .containsExactly("+I[a]");
        assertThat(rows(sql, hints("bounded", "specific-offsets", "specific-offsets", cutText)))
                .containsExactly("+I[a]");
    }

    private static String hints(String end, String mode, String option, String value) {
        String key = "'scan." + end + ".";
        return "log /*+ OPTIONS(" + key + "mode' = '" + mode + "'"
                + (option.isEmpty() ? "" : ", " + key + option + "' = '" + value + "'") + ") */";
    }

    private static List<String> rows(StreamTableEnvironment sql, String table) {
        List<String> rows = new ArrayList<>();
        sql.executeSql("SELECT * FROM " + table).collect().forEachRemaining(row -> rows.add(row.toString()));
        return rows;
    }

    private void write(StreamName stream, String event) {
        var unused =
                client.writer(stream, Serializers.utf8()).write("key", event).blockingGet();
    }

    private static StreamTableEnvironment environment() {
        return StreamTableEnvironment.create(StreamExecutionEnvironment.getExecutionEnvironment());
    }

    private String options(StreamName stream) {
        return options(stream, login());
    }

    private String options(StreamName stream, String login) {
        return "'connector' = 'headrace', 'controller' = '" + server.controller() + "', 'stream' = '" + stream + "', "
                + login + ", 'trust' = '" + server.readyField("trust") + "', 'format' = 'json'";
    }

    private String login() {
        return "'user' = '" + server.readyField("user") + "', 'password-file' = '" + server.readyField("passwordFile")
                + "'";
    }

    private StreamName createStream(String name) {
        StreamName stream = new StreamName("shop", name);
        var unused = client.administration()
                .createStream(stream, StreamConfiguration.fixed(2).withFormat(StreamFormat.VALUES))
                .blockingGet();
        return stream;
    }

    private List<String> read(StreamName stream) {
        // A job finishes when its commit is accepted, slightly before the events become visible.
        eventually(() -> client.transactions(stream)
                .open()
                .all(transaction -> transaction.status() != Transaction.Status.COMMITTING)
                .blockingGet());
        return client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(event -> event.value())
                .toList()
                .blockingGet();
    }
}
