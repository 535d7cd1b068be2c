/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.Callback;
import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.HeapBase;
import io.headrace.engine.state.KeyedState;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.StoredRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Runs the keyed state contract while layers are constantly frozen, unfrozen, and partially or fully written. */
class LayeredStateTest extends KeyedStateContract {

    @Override
    protected KeyedState empty() {
        return new ShiftingState(new Random(7));
    }

    private static byte[] bytes(int... values) {
        byte[] bytes = new byte[values.length];
        for (int i = 0; i < values.length; i++) {
            bytes[i] = (byte) values[i];
        }
        return bytes;
    }

    @Test
    void hidesBaseRowsRemovedInLayer() {
        LayeredState state = new LayeredState();
        HeapBase base = new HeapBase();
        state.attach(base);
        ByteMap map = state.map(1);
        map.put(bytes(1), bytes(1));
        map.put(bytes(2), bytes(2));
        base.write(state.freeze());
        state.markWritten();
        map.remove(bytes(1));
        state.freeze();
        assertThat(map.get(bytes(1))).isNull();
        map.put(bytes(1), bytes(3));
        assertThat(map.get(bytes(1))).containsExactly(3);
        state.drop(1);
        assertThat(map.get(bytes(1))).isNull();
        assertThat(map.get(bytes(2))).isNull();
        try (ByteScan scan = map.scan(bytes())) {
            assertThat(scan.next()).isFalse();
        }
    }

    @Test
    void keepsMapDroppedAfterUnfreeze() {
        LayeredState state = new LayeredState();
        HeapBase base = new HeapBase();
        state.attach(base);
        ByteMap map = state.map(1);
        map.put(bytes(1), bytes(1));
        base.write(state.freeze());
        state.markWritten();
        map.put(bytes(2), bytes(2));
        state.freeze();
        state.drop(1);
        state.unfreeze();
        assertThat(map.get(bytes(1))).isNull();
        assertThat(map.get(bytes(2))).isNull();
        base.write(state.freeze());
        state.markWritten();
        assertThat(RowSnapshots.of(base)).isEqualTo(RowSnapshots.of(new HeapBase()));
    }

    @Test
    void rejectsSecondFreeze() {
        LayeredState state = new LayeredState();
        state.freeze();
        assertThatThrownBy(state::freeze).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void tracksChangedBytes() {
        LayeredState state = new LayeredState();
        state.map(1).put(bytes(1), new byte[1000]);
        assertThat(state.changedBytes()).isBetween(1000L, 1200L);
        state.map(1).remove(bytes(1));
        state.map(1).put(bytes(2), new byte[10]);
        assertThat(state.changedBytes()).isBetween(20L, 300L);
        state.freeze();
        assertThat(state.changedBytes()).isZero();
        state.map(2).put(bytes(1), new byte[1000]);
        state.unfreeze();
        assertThat(state.changedBytes()).isBetween(1020L, 1500L);
        state.drop(1);
        state.drop(2);
        assertThat(state.changedBytes()).isZero();
    }

    @Test
    void invalidatesLoadedRowsAfterLayerWrite() {
        LayeredState state = new LayeredState();
        var rows = state.newLoadedRows();
        assertThat(state.isCurrent(rows)).isTrue();
        state.freeze();
        assertThat(state.isCurrent(rows)).isTrue();
        state.markWritten();
        assertThat(state.isCurrent(rows)).isFalse();
    }

    @Test
    void discardsRemovedRowsDuringScan() {
        HeapBase rows = new HeapBase();
        LayeredState state = new LayeredState();
        state.attach(new RandomMissStateBase(rows, () -> true, Runnable::run));
        ByteMap map = state.map(1);
        for (int i = 0; i < 100; i++) {
            rows.put(1, bytes(i), bytes(i));
            map.remove(bytes(i));
        }
        rows.put(1, bytes(100), bytes(1));
        LoadedRows loaded = state.newLoadedRows();
        boolean found = false;
        while (!found) {
            state.setLoadedRows(loaded);
            assertThat(loaded.count()).isLessThan(2);
            try (ByteScan scan = map.scan(bytes())) {
                found = scan.next();
                assertThat(scan.key()).containsExactly(100);
            } catch (NotInMemory missing) {
                state.base().load(missing.reads(), loaded, Callback.of(r -> {}, e -> {
                    throw new AssertionError(e);
                }));
            }
        }
    }

    @Test
    void reportsAllMissingRowsTogether() {
        LayeredState state = new LayeredState();
        state.attach(new RandomMissStateBase(new HeapBase(), () -> true, Runnable::run));
        ByteMap map = state.map(1);
        map.put(bytes(2), bytes(2));
        assertThatThrownBy(() -> map.requireLoaded(List.of(bytes(1), bytes(2), bytes(3)), 8))
                .isInstanceOfSatisfying(
                        NotInMemory.class,
                        missing -> assertThat(missing.reads())
                                .extracting(read -> read.key()[0])
                                .containsExactly((byte) 1, (byte) 3));
    }

    /**
     * Retries each read until its rows are loaded, and randomly freezes, unfreezes or writes a layer before each
     * change.
     */
    private static final class ShiftingState implements KeyedState {
        private static final int PAGE = 7;

        private final Random random;
        private final LayeredState state = new LayeredState();
        private final HeapBase rows = new HeapBase();

        ShiftingState(Random random) {
            this.random = random;
            state.attach(new RandomMissStateBase(rows, () -> random.nextInt(10) == 0, Runnable::run));
        }

        private void shift() {
            if (random.nextInt(8) > 0) {
                return;
            }
            if (!state.isFrozen()) {
                state.freeze().forEach((map, key, value) -> {
                    if (random.nextBoolean()) {
                        rows.put(map, key, value);
                    }
                });
            } else if (random.nextBoolean()) {
                state.unfreeze();
            } else {
                rows.write(state.layers().get(0));
                state.markWritten();
            }
        }

        @Override
        public ByteMap map(long number) {
            return new ShiftingMap(state.map(number));
        }

        @Override
        public void drop(long number) {
            shift();
            state.drop(number);
        }

        private final class ShiftingMap implements ByteMap {
            private final ByteMap map;

            ShiftingMap(ByteMap map) {
                this.map = map;
            }

            private <T extends @Nullable Object> T read(Supplier<T> read) {
                var loaded = state.newLoadedRows();
                while (true) {
                    state.setLoadedRows(loaded);
                    try {
                        return read.get();
                    } catch (NotInMemory missing) {
                        state.base().load(missing.reads(), loaded, Callback.of(r -> {}, e -> {
                            throw new AssertionError(e);
                        }));
                    } finally {
                        state.setLoadedRows(null);
                    }
                }
            }

            @Override
            public byte @Nullable [] get(byte[] key) {
                return read(() -> map.get(key));
            }

            @Override
            public byte @Nullable [] head(byte[] key, int length) {
                return read(() -> map.head(key, length));
            }

            @Override
            public void requireLoaded(Collection<byte[]> keys, int length) {
                map.requireLoaded(keys, length);
            }

            @Override
            public void put(byte[] key, byte[] value) {
                shift();
                map.put(key, value);
            }

            @Override
            public void remove(byte[] key) {
                shift();
                map.remove(key);
            }

            /** Reads a few rows at a time, using a new scan for each page. */
            @Override
            public ByteScan scan(byte[] from, int maxRemoved) {
                return new ByteScan() {
                    private byte[] next = from;
                    private Iterator<StoredRow> found = Collections.emptyIterator();
                    private @Nullable StoredRow current;

                    @Override
                    public boolean next() {
                        if (!found.hasNext()) {
                            found = read(() -> rows(next)).iterator();
                        }
                        current = found.hasNext() ? found.next() : null;
                        if (current != null) {
                            next = Arrays.copyOf(current.key(), current.key().length + 1);
                        }
                        return current != null;
                    }

                    @Override
                    public byte[] key() {
                        return Objects.requireNonNull(current).key();
                    }

                    @Override
                    public byte[] value() {
                        return Objects.requireNonNull(current).value();
                    }

                    @Override
                    public void close() {}
                };
            }

            private List<StoredRow> rows(byte[] from) {
                List<StoredRow> found = new ArrayList<>();
                try (ByteScan scan = map.scan(from)) {
                    while (found.size() < PAGE && scan.next()) {
                        found.add(new StoredRow(scan.key(), scan.value()));
                    }
                }
                return found;
            }
        }
    }
}
