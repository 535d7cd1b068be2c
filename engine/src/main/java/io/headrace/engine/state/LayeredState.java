/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Keyed state in up to three layers, newest first: the changes since the last checkpoint started, the changes being
 * written to the base, and the {@link StateBase} with all older data.
 *
 * <p>Changes are blind writes to the newest layer, so applying a record never requires loading a row. Reads search from
 * the newest layer down and throw {@link NotInMemory} if the base would block.
 */
public final class LayeredState implements KeyedState {
    private StateBase base = StateBase.EMPTY;
    private Layer newest = new Layer();
    private @Nullable Layer frozen;

    /** The rows loaded for the currently executing command. */
    private @Nullable LoadedRows loaded;

    /** Incremented whenever a layer is written to the base, which invalidates previously loaded rows. */
    private long generation;

    /** Attaches the base. The state must not have one yet. */
    public void attach(StateBase newBase) {
        base = newBase;
    }

    @Override
    public ByteMap map(long number) {
        return new LayeredMap(number);
    }

    @Override
    public void drop(long number) {
        newest.drop(number);
    }

    /** Sets or removes one row. */
    public void put(long map, byte[] key, byte @Nullable [] value) {
        newest.put(map, key, value == null ? Layer.REMOVED : value);
    }

    /** Returns the approximate heap usage of the unfrozen changes, in bytes. */
    public long changedBytes() {
        return newest.bytes();
    }

    /** Returns whether a frozen layer is waiting to be written or unfrozen. */
    public boolean isFrozen() {
        return frozen != null;
    }

    /**
     * Freezes the newest layer for writing to the base. The caller must then call {@link #markWritten} on success or
     * {@link #unfreeze} on failure.
     */
    public Layer freeze() {
        if (frozen != null) {
            throw new IllegalStateException("previous layer has not been written yet");
        }
        Layer layer = newest;
        frozen = layer;
        newest = new Layer();
        return layer;
    }

    /** Discards the frozen layer after it has been written to the base. */
    public void markWritten() {
        frozen = null;
        generation++;
    }

    /** Merges the frozen layer back into the newest layer after a failed or partial write. */
    public void unfreeze() {
        Layer layer = frozen;
        if (layer != null) {
            layer.add(newest);
            newest = layer;
            frozen = null;
        }
    }

    /** Returns the number of layers that have been written to the base. */
    public long generation() {
        return generation;
    }

    /** Returns a {@link #generation} in which the base contains all changes so far. */
    public long generationWithChanges() {
        return generation + (frozen == null ? 0 : 1) + (newest.bytes() == 0 ? 0 : 1);
    }

    /** Creates an empty container for the rows to be loaded for a command. */
    public LoadedRows newLoadedRows() {
        return new LoadedRows(generation);
    }

    /** Sets the rows loaded for the command about to be executed. Pass null after execution. */
    public void setLoadedRows(@Nullable LoadedRows rows) {
        LoadedRows current = rows != null && isCurrent(rows) ? rows : null;
        if (current != null) {
            // Rows shadowed by a layer stay shadowed until it is written, so a scan over tombstones need not retain
            // them.
            current.removeIf((map, key) -> new LayeredMap(map).findChange(key) != null);
        }
        loaded = current;
    }

    /** Returns true if no layer has been written to the base since these rows were requested. */
    public boolean isCurrent(LoadedRows rows) {
        return rows.generation() == generation;
    }

    /** Returns the base beneath the layers. */
    public StateBase base() {
        return base;
    }

    /** Returns the layers above the base, oldest first. Used by invariant checks. */
    public List<Layer> layers() {
        Layer frozenLayer = frozen;
        return frozenLayer == null ? List.of(newest) : List.of(frozenLayer, newest);
    }

    private byte @Nullable [] baseHead(long map, byte[] key, int length) {
        LoadedRows rows = loaded;
        LoadedRows.LoadedValue found = rows == null ? null : rows.find(map, key, length);
        return found == null ? base.head(map, key, length) : found.head();
    }

    private ByteScan baseScan(long map, byte[] from) {
        LoadedRows.LoadedRange part = loadedPart(map, from);
        return part == null ? base.scan(map, from) : new LoadedScan(part);
    }

    private LoadedRows.@Nullable LoadedRange loadedPart(long map, byte[] from) {
        LoadedRows rows = loaded;
        return rows == null ? null : rows.find(map, from);
    }

    private final class LayeredMap implements ByteMap {
        private final long number;

        LayeredMap(long number) {
            this.number = number;
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            return head(key, Integer.MAX_VALUE);
        }

        @Override
        @SuppressWarnings("ReferenceEquality")
        public byte @Nullable [] head(byte[] key, int length) {
            byte[] changed = findChange(key);
            if (changed != null) {
                return changed == Layer.REMOVED ? null : changed;
            }
            return isBaseHidden() ? null : baseHead(number, key, length);
        }

        /**
         * Returns the key's value or {@link Layer#REMOVED} from the newest layer that contains the key, or null if no
         * layer does.
         */
        private byte @Nullable [] findChange(byte[] key) {
            byte[] changed = findChange(newest, key);
            Layer frozenLayer = frozen;
            return changed == null && frozenLayer != null && !newest.hasDropped(number)
                    ? findChange(frozenLayer, key)
                    : changed;
        }

        private byte @Nullable [] findChange(Layer layer, byte[] key) {
            NavigableMap<byte[], byte[]> rows = layer.rows(number);
            return rows == null ? null : rows.get(key);
        }

        private boolean isBaseHidden() {
            Layer frozenLayer = frozen;
            return newest.hasDropped(number) || (frozenLayer != null && frozenLayer.hasDropped(number));
        }

        @Override
        public void requireLoaded(Collection<byte[]> keys, int length) {
            List<RowRead> missing = new ArrayList<>();
            for (byte[] key : keys) {
                try {
                    head(key, length);
                } catch (NotInMemory e) {
                    missing.addAll(e.reads());
                }
            }
            if (!missing.isEmpty()) {
                throw new NotInMemory(missing);
            }
        }

        @Override
        public void put(byte[] key, byte[] value) {
            LayeredState.this.put(number, key, value);
        }

        @Override
        public void remove(byte[] key) {
            LayeredState.this.put(number, key, null);
        }

        @Override
        public ByteScan scan(byte[] from, int maxRemoved) {
            List<ByteScan> sources = new ArrayList<>(3);
            sources.add(LayerScan.of(newest.rows(number), from));
            Layer frozenLayer = frozen;
            if (frozenLayer != null && !newest.hasDropped(number)) {
                sources.add(LayerScan.of(frozenLayer.rows(number), from));
            }
            if (!isBaseHidden()) {
                sources.add(baseScan(number, from));
            }
            return new MergedScan(sources, maxRemoved);
        }
    }

    /** Scans the loaded ranges in order, then continues in the base. */
    private final class LoadedScan implements ByteScan {
        private LoadedRows.LoadedRange part;
        private int index = -1;
        private @Nullable ByteScan rest;

        LoadedScan(LoadedRows.LoadedRange part) {
            this.part = part;
        }

        @Override
        public boolean next() {
            ByteScan remainder = rest;
            while (remainder == null && ++index == part.rows().size()) {
                remainder = advancePart();
            }
            return remainder == null || remainder.next();
        }

        /** Advances to the next loaded range. If there is none, opens and returns a scan of the base. */
        private @Nullable ByteScan advancePart() {
            byte[] from = part.next();
            LoadedRows.LoadedRange following = from == null ? null : loadedPart(part.map(), from);
            if (following != null) {
                part = following;
                index = -1;
            } else {
                rest = from == null ? EMPTY : base.scan(part.map(), from);
            }
            return rest;
        }

        @Override
        public byte[] key() {
            ByteScan remainder = rest;
            return remainder == null ? part.rows().get(index).key() : remainder.key();
        }

        @Override
        public byte[] value() {
            ByteScan remainder = rest;
            return remainder == null ? part.rows().get(index).value() : remainder.value();
        }

        @Override
        public void close() {
            if (rest != null) {
                rest.close();
            }
        }
    }
}
