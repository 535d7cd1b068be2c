/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.headrace.bridge.member.WorkerEvent;
import io.headrace.bridge.member.WorkerReply;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.Header;
import io.headrace.client.StreamRecord;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CreateScopeStatus;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CommandFormatTest {

    @Test
    @Seeded
    void roundTripsAllCommandsAndReplies() {
        assertRoundTrips(SegmentCommand.class);
        assertRoundTrips(SegmentReply.class);
        assertRoundTrips(StreamCommand.class);
        assertRoundTrips(StreamReply.class);
    }

    private static <T> void assertRoundTrips(Class<T> sealed) {
        CommandFormat<T> format = new CommandFormat<>(sealed);
        for (Class<?> leaf : RandomRecordGenerator.leaves(sealed)) {
            Seeds.run(2, 5, seed -> {
                T value = sealed.cast(new RandomRecordGenerator(seed).generate(leaf));
                byte[] bytes = format.write(value);
                assertThat(format.read(bytes, 0, bytes.length)).isEqualTo(value);
            });
        }
    }

    @Test
    void preservesAllPartsOfWorkerEvents() {
        EventPointer pointer = new EventPointer("s/a/0.#epoch.0", 7, 30);
        List<StreamRecord<byte[]>> records = List.of(
                StreamRecord.of(new byte[0]),
                StreamRecord.<byte[]>tombstone().withKey(new byte[0]),
                StreamRecord.of(new byte[] {-1, 0})
                        .withKey(new byte[] {-2})
                        .withTimestamp(Instant.ofEpochMilli(-5))
                        .withHeaders(List.of(Header.of("a", ""), Header.ofNull("a"))));
        List<WorkerEvent> sent = Stream.concat(
                        records.stream().map(record -> Event.of(record, pointer, WorkerEvent::noPosition)),
                        Stream.of(new Event<byte[]>(null, pointer, WorkerEvent::noPosition)))
                .map(event -> new WorkerEvent("d", 2, event, false))
                .toList();
        CommandFormat<WorkerReply> format = new CommandFormat<>(WorkerReply.class);
        byte[] bytes = format.write(new WorkerReply.Fetched(sent, List.of(), Set.of(), false));

        List<Event<byte[]>> received = ((WorkerReply.Fetched) format.read(bytes, 0, bytes.length))
                .events().stream().map(WorkerEvent::event).toList();

        assertThat(received).extracting(Event::pointer).hasSize(4).containsOnly(pointer);
        assertThat(received.stream().filter(WorkerEvent::isLoaded).map(StreamRecord::from))
                .isEqualTo(records);
    }

    @Test
    void matchesExpectedEncoding() {
        byte[] command =
                new CommandFormat<>(SegmentCommand.class).write(new SegmentCommand.Truncate("s/a/0.#epoch.0", 7));
        assertThat(HexFormat.of().formatHex(command))
                .isEqualTo("bf" + "6140" + "77" + hex("SegmentCommand$Truncate") + "67" + hex("segment") + "6e"
                        + hex("s/a/0.#epoch.0") + "66" + hex("offset") + "07" + "ff");
        byte[] status = new CommandFormat<>(StreamReply.class).write(CreateScopeStatus.SCOPE_EXISTS);
        assertThat(HexFormat.of().formatHex(status))
                .isEqualTo("9f" + "781d" + hex("StreamReply$CreateScopeStatus") + "6c" + hex("SCOPE_EXISTS") + "ff");
    }

    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void ignoresUnknownComponents() throws Exception {
        byte[] bytes = new CBORMapper()
                .writeValueAsBytes(Map.of("@", "SegmentCommand$Seal", "segment", "s/a/0.#epoch.0", "why", "new"));
        assertThat(new CommandFormat<>(SegmentCommand.class).read(bytes, 0, bytes.length))
                .isEqualTo(new SegmentCommand.Seal("s/a/0.#epoch.0"));
    }

    @Test
    void rejectsPartitionInternalCommands() throws Exception {
        byte[] bytes = new CBORMapper().writeValueAsBytes(Map.of("@", "SegmentCommand$FrameLoaded", "frame", 1));
        assertThatThrownBy(() -> new CommandFormat<>(SegmentCommand.class).read(bytes, 0, bytes.length))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void rejectsInvalidInput() {
        CommandFormat<SegmentCommand> format = new CommandFormat<>(SegmentCommand.class);
        byte[] good = format.write(new SegmentCommand.Truncate("s/a/0.#epoch.0", 7));
        Random random = new Random(1);
        for (int round = 0; round < 2_000; round++) {
            byte[] bytes = good.clone();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                format.read(bytes, 0, random.nextInt(bytes.length + 1));
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageContaining("cannot deserialize value");
            }
        }
        byte[] other = new CommandFormat<>(StreamCommand.class).write(new StreamCommand.CreateScope("s"));
        assertThatThrownBy(() -> format.read(other, 0, other.length))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("StreamCommand$CreateScope");
    }
}
