/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentReply.SegmentTruncated;
import io.headrace.codecs.wire.SegmentReply.SegmentsBatchMerged;
import io.headrace.codecs.wire.SegmentRequest.CreateSegment;
import io.headrace.codecs.wire.SegmentRequest.MergeSegmentsBatch;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.SegmentRequest.TruncateSegment;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Writes random events with a unique marker in every kibibyte, so that a test can find any part of them on disk. They
 * are incompressible, and are therefore stored verbatim or by reference.
 */
final class MarkedSegment {
    static final int EVENT_BYTES = 64 << 10;

    private static final long REQUEST = 1;
    private static final int MARKER_INTERVAL = 1 << 10;

    private final String stream;
    private final String segment;
    private final String marker = UUID.randomUUID().toString();
    private final ByteArrayOutputStream expected = new ByteArrayOutputStream();
    private int start;

    /** @param stream an empty stream with one segment */
    MarkedSegment(String stream) {
        this.stream = stream;
        this.segment = stream + "/0.#epoch.0";
    }

    String stream() {
        return stream;
    }

    /** Writes each event as one append. */
    void append(StoreClient client, int events) throws IOException {
        appendTo(client, segment, events);
    }

    /** Writes events to a transaction segment and merges it. */
    void commit(StoreClient client, int events) throws IOException {
        String transaction = segment + "#transaction.%032x".formatted(expected.size() + 1);
        client.send(new CreateSegment(REQUEST, transaction, 0, 0, "", 0));
        client.read(SegmentCreated.class);
        appendTo(client, transaction, events);
        client.send(new MergeSegmentsBatch(REQUEST, segment, List.of(transaction), ""));
        client.read(SegmentsBatchMerged.class);
    }

    private void appendTo(StoreClient client, String target, int events) throws IOException {
        UUID writer = UUID.randomUUID();
        client.send(new SetupAppend(REQUEST, writer, target, ""));
        client.read(AppendSetup.class);
        for (int number = 1; number <= events; number++) {
            byte[] event = new byte[EVENT_BYTES];
            ThreadLocalRandom.current().nextBytes(event);
            for (int at = 0; at < EVENT_BYTES; at += MARKER_INTERVAL) {
                ByteBuffer.wrap(event).put(at, marker.getBytes(StandardCharsets.US_ASCII));
            }
            client.append(writer, number, event, REQUEST);
            client.read(DataAppended.class);
            expected.writeBytes(ByteBuffer.allocate(EventFrames.HEADER_BYTES)
                    .putInt(0)
                    .putInt(EVENT_BYTES)
                    .array());
            expected.writeBytes(event);
        }
    }

    void truncate(StoreClient client, int offset) throws IOException {
        client.send(new TruncateSegment(REQUEST, segment, offset, ""));
        client.read(SegmentTruncated.class);
        start = offset;
    }

    /** Asserts that every untruncated byte reads back. */
    void assertStored(StoreClient client) throws IOException {
        byte[] all = expected.toByteArray();
        for (int offset = start; offset < all.length; ) {
            client.send(new ReadSegment(segment, offset, all.length - offset, "", REQUEST));
            byte[] read = ByteBufUtil.getBytes(client.read(SegmentRead.class).data());
            assertThat(Arrays.mismatch(read, Arrays.copyOfRange(all, offset, offset + read.length)))
                    .as("first mismatch after offset %d of %s", offset, segment)
                    .isNegative();
            offset += read.length;
        }
    }

    /** Returns the position of the first marker in a file, or -1. */
    int positionIn(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.ISO_8859_1).indexOf(marker);
    }

    /** Returns the files in a tree that contain event data. The server must be stopped. */
    List<Path> filesIn(Path root) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path file : DirectoryTrees.files(root)) {
            if (positionIn(file) >= 0) {
                found.add(file);
            }
        }
        return found;
    }
}
