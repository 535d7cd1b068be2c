/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Test data uses ISO 8859-1, which maps each byte to one character. */
final class EventLineReaderTest {

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static List<String> readAll(EventLineReader lines) throws IOException {
        List<String> all = new ArrayList<>();
        for (byte[] line = lines.next(); line != null; line = lines.next()) {
            all.add(new String(line, StandardCharsets.ISO_8859_1));
        }
        return all;
    }

    /** Returns a stream that yields one byte per read. */
    private static InputStream singleByteStream(byte[] text) {
        return new ByteArrayInputStream(text) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(length, 1));
            }
        };
    }

    @Test
    void preservesLineBytes() throws IOException {
        byte[] text = bytes("caf\u00e9\n\u0000\u00ff\u0085 \u000b\rx\r\r\n\n\u00ef\u00bb\u00bfend\r");
        List<String> lines = List.of("caf\u00e9", "\u0000\u00ff\u0085 \u000b\rx\r", "", "\u00ef\u00bb\u00bfend\r");
        assertThat(readAll(EventLineReader.of(text))).isEqualTo(lines);
        assertThat(readAll(new EventLineReader(singleByteStream(text), 10))).isEqualTo(lines);
    }

    @Test
    void readsLinesLongerThanBuffer() throws IOException {
        List<String> lines = List.of("a".repeat(200_000), "", "b".repeat(65_536), "c");
        InputStream text = new ByteArrayInputStream(bytes(String.join("\r\n", lines) + "\r\n"));
        assertThat(readAll(new EventLineReader(text, 200_001))).isEqualTo(lines);
    }

    @Test
    void rejectsOversizedLine() throws IOException {
        EventLineReader lines = new EventLineReader(new ByteArrayInputStream(bytes("1234\n12345\n")), 4);
        assertThat(lines.next()).hasSize(4);
        assertThatThrownBy(lines::next).hasMessage("line 2 is longer than 4 bytes");
    }

    @Test
    void stripsByteOrderMark() throws IOException {
        assertThat(readAll(EventLineReader.of(bytes("\u00ef\u00bb\u00bfa\nb")))).containsExactly("a", "b");
        assertThat(readAll(EventLineReader.of(bytes("\u00ef\u00bb\u00bf\r\nb"))))
                .containsExactly("", "b");
        assertThat(readAll(EventLineReader.of(bytes("\u00ef\u00bb")))).containsExactly("\u00ef\u00bb");
    }

    @Test
    void countsBlankLines() throws IOException {
        EventLineReader lines = EventLineReader.of(bytes("a\n\n \t\r\nb\n\n"));
        assertThat(lines.nextNonBlank()).containsExactly('a');
        assertThat(lines.nextNonBlank()).containsExactly('b');
        assertThat(lines.lineNumber()).isEqualTo(4);
        assertThat(lines.nextNonBlank()).isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a.b | {'a':{'b':'x'}} | x",
                "service.name | {'service.name':'x','service':{'name':'y'}} | x",
                "user.contact.id | {'user':{'contact.id':7}} | 7",
                "id | {'id':123456789012345678901} | 123456789012345678901",
                "a. | {'a':{'':'x'}} | x"
            })
    void extractsKeyByFieldNameOrPath(String field, String event, String key) {
        assertThat(new JsonKeyExtractor(field).extract(bytes(event.replace('\'', '"'))))
                .isEqualTo(key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"a\":{\"b\":null}}", "{\"a\":{\"b\":true}}", "{\"a\":{\"b\":{}}}", "{\"a\":{\"b\":[]}}"})
    void rejectsUnsupportedKeyType(String event) {
        assertThatThrownBy(() -> new JsonKeyExtractor("a.b").extract(bytes(event)))
                .hasMessageMatching("has (null|true|an object|an array) in field a.b, expected a string or a number");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "null", "[]", "7", "\"a.b\"", "{", "{} {}", "\u00e9"})
    void rejectsNonObjectEvent(String event) {
        assertThatThrownBy(() -> new JsonKeyExtractor("a.b").extract(bytes(event)))
                .hasMessage("is not a JSON object");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{\"a\":\"b\"}", "{\"a\":{}}", "{\"b\":1}"})
    void reportsMissingKeyField(String event) {
        assertThatThrownBy(() -> new JsonKeyExtractor("a.b").extract(bytes(event)))
                .hasMessage("has no field a.b");
    }
}
