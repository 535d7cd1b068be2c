/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.StreamRecord;
import io.headrace.server.cli.session.ContextStore;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.session.ServerContext;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.EventInput;
import io.headrace.server.cli.text.OutputFormat;
import io.headrace.server.cli.text.OutputPrinter;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.RoutingKeyOptions;
import io.headrace.server.cli.text.TextChart;
import io.headrace.server.cli.text.Units;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests CLI parsing and formatting without a server. */
final class CliComponentsTest {

    @ParameterizedTest
    @CsvSource({"500ms,500", "30s,30000", "5min,300000", "5m,300000", "12h,43200000", "7d,604800000", "0s,0"})
    void parsesDurations(String text, long millis) {
        assertThat(Units.parseDuration(text)).isEqualTo(Duration.ofMillis(millis));
    }

    @ParameterizedTest
    @CsvSource({"100,100", "500KB,500000", "64MiB,67108864", "10GB,10000000000", "1tib,1099511627776"})
    void parsesSizes(String text, long bytes) {
        assertThat(Units.bytes(text)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "7", "d", "7x", "-1s", "1.5h", "999999999999999w"})
    void rejectsInvalidDuration(String text) {
        assertThatThrownBy(() -> Units.parseDuration(text)).hasMessageContaining("invalid duration");
    }

    @Test
    void formatsSizes() {
        assertThat(List.of(0, 999, 1_000, 1_500_000, 2_000_000_000))
                .extracting(bytes -> Units.bytes((double) bytes))
                .containsExactly("0 B", "999 B", "1.0 kB", "1.5 MB", "2.0 GB");
    }

    @Test
    void preservesBytesInLineMode(@TempDir Path directory) throws Exception {
        Path file = Files.write(directory.resolve("file"), new byte[] {(byte) 0xff, '\r', '\n', '\n', 'x'});
        EventInput lines = input(List.of(Path.of("-"), file), "\ufeffa\r\nb", new RoutingKeyOptions(), false);
        assertThat(events(lines))
                .containsExactly(
                        new byte[] {'a'}, new byte[] {'b'}, new byte[] {(byte) 0xff}, new byte[0], new byte[] {'x'});
        assertThat(lines.count()).isEqualTo(5);
    }

    @Test
    void preservesBytesInWholeFileMode(@TempDir Path directory) throws Exception {
        byte[] photo = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf, '\r', '\n', (byte) 0xff, '\n'};
        Path file = Files.write(directory.resolve("photo"), photo);
        Path empty = Files.createFile(directory.resolve("empty"));
        EventInput files = input(List.of(file, Path.of("-"), empty), "a\nb\n", new RoutingKeyOptions(), true);
        assertThat(events(files)).containsExactly(photo, new byte[] {'a', '\n', 'b', '\n'}, new byte[0]);
    }

    @Test
    void rejectsInvalidInputBeforeWriting(@TempDir Path directory) throws Exception {
        Path good = Files.createFile(directory.resolve("good"));
        Path large = directory.resolve("large");
        try (RandomAccessFile sparse = new RandomAccessFile(large.toFile(), "rw")) {
            sparse.setLength(EventInput.MAX_BYTES + 1);
        }
        RoutingKeyOptions keys = new RoutingKeyOptions();
        assertThatThrownBy(() -> input(List.of(good, directory.resolve("none")), "", keys, true))
                .hasMessage("cannot read " + directory.resolve("none") + ": no such file or directory");
        assertThatThrownBy(() -> input(List.of(good, directory), "", keys, false))
                .hasMessageContaining("is a directory; specify files");
        assertThatThrownBy(() -> input(List.of(good, large), "", keys, true))
                .hasMessage(large + " is too large; the maximum event size is 8388608 bytes");
        EventInput endless = input(List.of(), "x".repeat(EventInput.MAX_BYTES + 1), keys, true);
        assertThatThrownBy(() -> events(endless)).hasMessageContaining("standard input is too large");
        EventInput line = input(List.of(good, large), "", keys, false);
        assertThatThrownBy(() -> events(line)).hasMessageContaining("line 1 is longer than 8388608 bytes");
    }

    @Test
    void reportsLineWithMissingKey() {
        RoutingKeyOptions keys = keys("--key-field=id");
        EventInput lines = input(List.of(), "\ufeff{\"id\":1}\r\n\r\n{\"id\":2}\n{\"id\":null}\n", keys, false);
        assertThatThrownBy(() -> events(lines))
                .hasMessage(
                        "line 4 of standard input has null in field id, expected a string or a number: {\"id\":null}");
        assertThat(lines.count()).isEqualTo(2);
    }

    private static EventInput input(
            List<Path> files, String standardInput, RoutingKeyOptions keys, boolean wholeFiles) {
        InputStream input = new ByteArrayInputStream(standardInput.getBytes(StandardCharsets.UTF_8));
        return new EventInput(files, input, keys, wholeFiles);
    }

    private static List<byte[]> events(EventInput input) {
        return input.flow().map(StreamRecord::value).toList().blockingGet();
    }

    @Test
    void extractsRoutingKeys() {
        RoutingKeyOptions byField = keys("--key-field=user.name");
        assertThat(key(byField, "{\"user\":{\"name\":\"ann\"}}")).isEqualTo("ann");
        assertThatThrownBy(() -> key(byField, "[]")).hasMessageContaining("not a JSON object");
        RoutingKeyOptions byPattern = keys("--key=user=(\\w+)");
        assertThat(key(byPattern, "12:00 user=bob did")).isEqualTo("bob");
        assertThatThrownBy(() -> key(byPattern, "12:00")).hasMessageContaining("does not match");
        RoutingKeyOptions byTab = keys("--key-separator=\\t");
        assertThat(key(byTab, "k\tv\tw")).isEqualTo("k");
        assertThat(byTab.extractor()
                        .apply("k\tv\tw".getBytes(StandardCharsets.UTF_8))
                        .value())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("v\tw");
        assertThatThrownBy(keys("--key-separator=\\t", "--key-field=a")::extractor)
                .hasMessageContaining("mutually exclusive");
    }

    @Test
    void preservesBytesAfterKeySeparator() {
        RoutingKeyOptions keys = keys("--key-separator=§");
        byte[] line = {'k', (byte) 0xc2, (byte) 0xa7, (byte) 0xff, 0, (byte) 0xc2};
        StreamRecord<byte[]> keyed = keys.extractor().apply(line);
        assertThat(keyed.key()).contains("k");
        assertThat(keyed.value()).containsExactly(0xff, 0, 0xc2);
    }

    private static RoutingKeyOptions keys(String... options) {
        return CommandLine.populateCommand(new RoutingKeyOptions(), options);
    }

    private static String key(RoutingKeyOptions keys, String line) {
        return keys.extractor()
                .apply(line.getBytes(StandardCharsets.UTF_8))
                .key()
                .orElse("");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"plain", "é 日本", "a\\\\b", "\\x00\\x05", "\\x80", "\\xe9t\\xe9", "a\\x0a\\\\", "\\\\x41", ""})
    void roundTripsTableKeys(String text) {
        assertThat(TableKeyFormat.escape(ByteBuffer.wrap(TableKeyFormat.unescape(text))))
                .isEqualTo(text);
    }

    @Test
    void supportsBinaryTableKeys() {
        assertThat(TableKeyFormat.unescape("a\\x00\\xFf\\\\x")).containsExactly('a', 0, 0xff, '\\', 'x');
        assertThat(TableKeyFormat.escape(ByteBuffer.wrap(new byte[] {'k', 0, 'k', 0, 0})))
                .isEqualTo("k\\x00k");
        for (String wrong : List.of("\\", "a\\b", "\\x4", "\\xgg", "\\\\\\")) {
            assertThatThrownBy(() -> TableKeyFormat.unescape(wrong)).hasMessageContaining("write a byte as \\x80");
        }
    }

    @Test
    void resolvesHttpAddressOfSelectedServer(@TempDir Path home) {
        Map<String, String> environment = Map.of(
                "XDG_CONFIG_HOME", home.toString(), "HEADRACE_CONTROLLER", "here:9090", "HEADRACE_HTTP", "here:8080");
        Console console = new Console(InputStream.nullInputStream(), System.out, System.err, environment);
        ContextStore contexts = ContextStore.of(console);
        contexts.put(new ServerContext("there", "there:9090", "there:8081", Identity.NONE));
        assertThat(contexts.resolve(null, null, null, Identity.NONE).httpUri()).hasToString("http://here:8080");
        assertThat(contexts.resolve(null, null, "there", Identity.NONE).httpUri())
                .hasToString("http://there:8081");
        assertThat(contexts.resolve("other:9090", null, null, Identity.NONE).httpUri())
                .hasToString("http://other:10081");
        assertThat(contexts.resolve("other:9090", "other:80", null, Identity.NONE)
                        .httpUri())
                .hasToString("http://other:80");
    }

    @Test
    void printsRowsAsTableOrJsonLines() {
        List<OutputRow> rows = List.of(
                new OutputRow().with("stream", "a").withBytes("unreadBytes", 5L),
                new OutputRow().with("stream", "longer").withBytes("unreadBytes", null));
        assertThat(printed(OutputFormat.TABLE, rows))
                .isEqualTo("STREAM  UNREAD BYTES\na                5 B\nlonger             -\n");
        assertThat(printed(OutputFormat.JSON, rows))
                .isEqualTo("{\"stream\":\"a\",\"unreadBytes\":5}\n{\"stream\":\"longer\",\"unreadBytes\":null}\n");
    }

    @Test
    void preservesBinaryResults() {
        byte[] value = {(byte) 0xff, 'x'};
        OutputRow row = new OutputRow().with("value", value, "");
        assertThat(printed(OutputFormat.TABLE, printer -> printer.printResult(row, value)))
                .containsExactly(0xff, 'x', '\n');
        assertThat(printed(OutputFormat.JSON, printer -> printer.printResult(row, value)))
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("{\"base64\":\"/3g=\"}\n");
    }

    private static String printed(OutputFormat output, List<OutputRow> rows) {
        return new String(printed(output, printer -> printer.list(rows, "none")), StandardCharsets.UTF_8);
    }

    private static byte[] printed(OutputFormat output, Consumer<OutputPrinter> action) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(out, true, StandardCharsets.UTF_8);
        action.accept(new OutputPrinter(new Console(InputStream.nullInputStream(), stream, stream, Map.of()), output));
        return out.toByteArray();
    }

    @Test
    void rendersChartsWithBlockCharacters() {
        assertThat(TextChart.columns(List.of(50.0, 100.0, 5.0)))
                .containsExactly("100 │ █", "    │ █", "    │▄█", "    │██", "    │██▂", "  0 └───");
        assertThat(TextChart.columns(IntStream.range(0, 600).mapToObj(i -> 1.0).toList()))
                .allSatisfy(line -> assertThat(line.length()).isLessThanOrEqualTo(64));
        assertThat(TextChart.bar(10, 10)).isEqualTo("█".repeat(40));
        assertThat(TextChart.bar(1.0 / 64, 1)).isEqualTo("▋");
    }
}
