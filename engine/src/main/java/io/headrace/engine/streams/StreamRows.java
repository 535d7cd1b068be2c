/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.KeyedState;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.streams.api.StreamName;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Stores idle streams, and the indexes of all streams, in a partition's keyed state. Reads may throw {@link NotInMemory};
 * writes never read. This is a durable format, in which text is UTF-8:
 *
 * <pre>
 * map   key                                          value
 * 1     scope | 0 | stream                           the rows of a {@link StreamEntry}, each as in {@link RowCodec}
 * 2     scope | 0 | stream                           empty; includes mark streams, even deferred ones
 * 3     scope | 0 | i32 tag length | tag | stream    empty; user streams only
 * 4     i64 due time in ms | scope | 0 | stream      empty
 * </pre>
 */
final class StreamRows {

    private static final byte[] EMPTY = {};

    /** An entry of the index by due time. */
    record Due(long atMillis, StreamName stream) {

        /** Returns a position before all streams that are due at or after a time. */
        static Due before(long millis) {
            return new Due(millis, new StreamName("", ""));
        }
    }

    /** The properties of a stream that the indexes contain. */
    record Indexed(boolean exists, boolean listsMark, Set<String> tags, long dueMillis) {

        static Indexed of(StreamEntry entry, StreamName name) {
            StreamData stream = entry.get(name);
            return new Indexed(
                    stream != null,
                    entry.listsMark(),
                    stream != null && name.isUserStream() ? stream.configuration.tags() : Set.of(),
                    stream == null ? StreamData.NEVER : stream.dueMillis);
        }
    }

    private final ByteMap entries;
    private final ByteMap names;
    private final ByteMap tags;
    private final ByteMap due;

    StreamRows(KeyedState state) {
        entries = state.map(1);
        names = state.map(2);
        tags = state.map(3);
        due = state.map(4);
    }

    /** Checks that {@link #read} succeeds for all names, so that the missing rows are loaded together. */
    void requireLoaded(List<StreamName> entryNames) {
        entries.requireLoaded(entryNames.stream().map(StreamRows::key).toList(), Integer.MAX_VALUE);
    }

    /** Reads an entry, which is empty if none is stored. */
    StreamEntry read(StreamName name) {
        byte[] value = entries.get(key(name));
        StreamEntry entry = new StreamEntry(name);
        if (value != null) {
            entry.isStored = true;
            for (ByteBuf in = Unpooled.wrappedBuffer(value); in.isReadable(); ) {
                Row row = RowCodec.read(in);
                entry.put(Objects.requireNonNull(Row.streamOf(row)), row);
            }
        }
        return entry;
    }

    /** Stores an idle entry, or removes the stored form of an empty or resident one. Returns the bytes written. */
    int write(StreamEntry entry) {
        ByteBuf out = Unpooled.buffer();
        if (!entry.isResident) {
            entry.streams().forEach(stream -> stream.forEachRow(row -> RowCodec.write(out, row)));
        }
        byte[] key = key(entry.name);
        if (out.isReadable()) {
            entries.put(key, ByteBufUtil.getBytes(out));
        } else if (entry.isStored) {
            entries.remove(key);
        }
        entry.isStored = out.isReadable();
        return key.length + out.readableBytes();
    }

    void updateIndexes(StreamName name, Indexed before, Indexed after) {
        if (!name.isMark() && before.exists != after.exists) {
            setListed(name, after.exists);
        }
        if (before.listsMark != after.listsMark) {
            setListed(name.withoutMark().mark(), after.listsMark);
        }
        if (!before.tags.equals(after.tags)) {
            before.tags.forEach(tag -> tags.remove(concat(tagPrefix(name.scope(), tag), name.stream())));
            after.tags.forEach(tag -> tags.put(concat(tagPrefix(name.scope(), tag), name.stream()), EMPTY));
        }
        if (before.dueMillis != after.dueMillis) {
            if (before.dueMillis != StreamData.NEVER) {
                due.remove(key(new Due(before.dueMillis, name)));
            }
            if (after.dueMillis != StreamData.NEVER) {
                due.put(key(new Due(after.dueMillis, name)), EMPTY);
            }
        }
    }

    private void setListed(StreamName name, boolean isListed) {
        if (isListed) {
            names.put(key(name), EMPTY);
        } else {
            names.remove(key(name));
        }
    }

    /** Returns the given streams that do not exist. */
    Set<StreamName> missing(Collection<StreamName> streams) {
        names.requireLoaded(streams.stream().map(StreamRows::key).toList(), Integer.MAX_VALUE);
        return streams.stream().filter(name -> names.get(key(name)) == null).collect(Collectors.toSet());
    }

    /** Returns up to {@code limit} stream names that follow {@code after}, in order. */
    List<String> list(String scope, String after, int limit) {
        return list(names, scopePrefix(scope), after, limit);
    }

    /** Like {@link #list(String, String, int)}, for the user streams with a tag. */
    List<String> listTagged(String scope, String tag, String after, int limit) {
        return list(tags, tagPrefix(scope, tag), after, limit);
    }

    private static List<String> list(ByteMap index, byte[] prefix, String after, int limit) {
        List<String> found = new ArrayList<>();
        try (ByteScan scan = index.scan(concat(prefix, after + '\0'))) {
            while (found.size() < limit && scan.next() && Arrays.mismatch(prefix, scan.key()) == prefix.length) {
                found.add(textFrom(scan.key(), prefix.length));
            }
        }
        return found;
    }

    /** Returns up to {@code limit} entries of the index by due time that follow {@code after}, in order. */
    List<Due> listDue(Due after, int limit) {
        List<Due> found = new ArrayList<>();
        try (ByteScan scan = due.scan(concat(key(after), "\0"))) {
            while (found.size() < limit && scan.next()) {
                byte[] key = scan.key();
                String[] name = textFrom(key, Long.BYTES).split("\0", 2);
                found.add(new Due(ByteBuffer.wrap(key).getLong(), new StreamName(name[0], name[1])));
            }
        }
        return found;
    }

    private static byte[] key(StreamName name) {
        return concat(scopePrefix(name.scope()), name.stream());
    }

    private static byte[] key(Due entry) {
        byte[] name = key(entry.stream);
        return ByteBuffer.allocate(Long.BYTES + name.length)
                .putLong(entry.atMillis)
                .put(name)
                .array();
    }

    private static byte[] scopePrefix(String scope) {
        return (scope + '\0').getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] tagPrefix(String scope, String tag) {
        byte[] prefix = scopePrefix(scope);
        byte[] text = tag.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(prefix.length + Integer.BYTES + text.length)
                .put(prefix)
                .putInt(text.length)
                .put(text)
                .array();
    }

    private static byte[] concat(byte[] prefix, String suffix) {
        byte[] text = suffix.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(prefix.length + text.length)
                .put(prefix)
                .put(text)
                .array();
    }

    private static String textFrom(byte[] key, int offset) {
        return new String(key, offset, key.length - offset, StandardCharsets.UTF_8);
    }
}
