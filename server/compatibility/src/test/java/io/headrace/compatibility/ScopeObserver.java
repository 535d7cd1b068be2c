/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.pravega.client.control.impl.Controller;
import io.pravega.client.segment.impl.Segment;
import io.pravega.client.segment.impl.SegmentAttribute;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.shared.NameUtils;
import io.pravega.shared.protocol.netty.WireCommands;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32;

/** Describes everything that the Pravega client can observe in a scope of a standalone server, one fact per line. */
final class ScopeObserver {
    private final Client client;
    private final String scope;
    private final Controller controller;
    private final StoreConnection store;
    private final Set<String> facts = new TreeSet<>();

    private ScopeObserver(Client client, StoreConnection store) {
        this.client = client;
        this.scope = client.scope();
        this.controller = client.controller();
        this.store = store;
    }

    /** @param tableSegments the table segments that belong to no key-value table */
    static Set<String> observe(Client client, List<String> tableSegments) throws Exception {
        try (StoreConnection store = new StoreConnection(client, client.scope() + "/any/0")) {
            ScopeObserver observer = new ScopeObserver(client, store);
            observer.observeScope();
            for (String segment : tableSegments) {
                observer.observeEntries(segment, segment);
            }
            return observer.facts;
        }
    }

    private void observeScope() throws Exception {
        for (var streams = controller.listStreams(scope).asIterator(); streams.hasNext(); ) {
            String stream = streams.next().getStreamName();
            // The client cannot name the mark streams of internal streams.
            if (!stream.startsWith("_MARK_")) {
                observeStream(stream);
            }
        }
        for (var tables = controller.listKeyValueTables(scope).asIterator(); tables.hasNext(); ) {
            String table = tables.next().getKeyValueTableName();
            facts.add(table + " "
                    + controller.getKeyValueTableConfiguration(scope, table).join());
            int index = 0;
            for (Segment segment : new TreeSet<>(controller
                    .getCurrentSegmentsForKeyValueTable(scope, table)
                    .join()
                    .getSegments())) {
                observeEntries(table + " partition " + index++, segment.getKVTScopedName());
            }
        }
    }

    private void observeStream(String stream) throws Exception {
        StreamConfiguration settings =
                controller.getStreamConfiguration(scope, stream).join();
        Map<Segment, Long> head = new TreeMap<>(
                controller.getSegmentsAtTime(client.scopedStream(stream), 0).join());
        facts.add(stream + " " + settings);
        facts.add(stream + " head " + head);
        facts.add(stream + " current " + SegmentIds.current(client, stream));
        facts.add(stream + " subscribers "
                + new TreeSet<>(controller.listSubscribers(scope, stream).join()));
        if (stream.startsWith(NameUtils.READER_GROUP_STREAM_PREFIX)) {
            String name = stream.substring(NameUtils.READER_GROUP_STREAM_PREFIX.length());
            ReaderGroupConfig group =
                    controller.getReaderGroupConfig(scope, name).join();
            facts.add(name + " " + group + " " + group.getReaderGroupId() + " " + group.getGeneration());
        }
        NavigableSet<Segment> pending = new TreeSet<>(head.keySet());
        for (Segment segment = pending.pollFirst(); segment != null; segment = pending.pollFirst()) {
            observeSegment(segment.getScopedName());
            for (var successor : controller
                    .getSuccessors(segment)
                    .join()
                    .getSegmentToPredecessor()
                    .keySet()) {
                facts.add(segment + " precedes " + successor);
                pending.add(successor.getSegment());
            }
        }
    }

    private void observeSegment(String segment) throws Exception {
        var info = (WireCommands.StreamSegmentInfo)
                store.sendAndReceive(new WireCommands.GetStreamSegmentInfo(1, segment, ""));
        var mark = (WireCommands.SegmentAttribute) store.sendAndReceive(new WireCommands.GetSegmentAttribute(
                1, segment, SegmentAttribute.RevisionStreamClientMark.getValue(), ""));
        CRC32 checksum = new CRC32();
        for (long offset = info.getStartOffset(); offset < info.getWriteOffset(); ) {
            var read = (WireCommands.SegmentRead)
                    store.sendAndReceive(new WireCommands.ReadSegment(segment, offset, 1 << 20, "", 1));
            offset += read.getData().readableBytes();
            checksum.update(read.getData().nioBuffer());
            read.release();
        }
        facts.add(segment + " bytes " + info.getStartOffset() + ".." + info.getWriteOffset() + " checksum "
                + checksum.getValue());
        facts.add(segment + " sealed " + info.isSealed());
        facts.add(segment + " mark " + mark.getValue());
    }

    /** Ignores the versions of the entries, which a copy does not preserve. */
    private void observeEntries(String label, String segment) throws Exception {
        if (!(store.sendAndReceive(new WireCommands.GetTableSegmentInfo(1, segment, ""))
                instanceof WireCommands.TableSegmentInfo info)) {
            return;
        }
        Map<String, Integer> entries = new TreeMap<>();
        ByteBuf token = Unpooled.EMPTY_BUFFER;
        ByteBuf from = Unpooled.EMPTY_BUFFER;
        while (true) {
            var position =
                    new WireCommands.TableIteratorArgs(token, Unpooled.EMPTY_BUFFER, from, Unpooled.EMPTY_BUFFER);
            var page = (WireCommands.TableKeysRead)
                    store.sendAndReceive(new WireCommands.ReadTableKeys(1, segment, "", 100, position));
            List<WireCommands.TableKey> keys = page.getKeys();
            if (keys.isEmpty()) {
                break;
            }
            if (info.getKeyLength() == 0) {
                token = page.getContinuationToken();
            } else {
                from = Unpooled.copyInt(
                        keys.get(keys.size() - 1).getData().slice().readInt() + 1);
            }
            for (int i = 0; i < keys.size(); i += 15) {
                var values = (WireCommands.TableRead) store.sendAndReceive(
                        new WireCommands.ReadTable(1, segment, "", keys.subList(i, Math.min(keys.size(), i + 15))));
                values.getEntries()
                        .getEntries()
                        .forEach(entry -> entries.put(
                                ByteBufUtil.hexDump(entry.getKey().getData()),
                                entry.getValue().getData().hashCode()));
                values.release();
            }
        }
        facts.add(label + " key length " + info.getKeyLength() + " entries " + entries.size() + " hash "
                + entries.toString().hashCode());
    }
}
